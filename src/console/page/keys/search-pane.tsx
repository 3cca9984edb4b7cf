// Search results. Prefix matches appear immediately. Substring search in keys and values runs only on request, as it
// reads everything.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type ByteText, noBytes } from "../model/bytes.ts";
import { listRanges, narrowRoots } from "../model/roots.ts";
import { search } from "../model/search.ts";
import { KeyTree, type TreeRoots } from "../model/tree.ts";
import { useApp } from "../ui/app.ts";
import { Freshness } from "../ui/live.tsx";
import type { Target } from "../ui/route.ts";
import { Button, Check, Failure, ProgressBar } from "../ui/widgets.tsx";
import { KeyTreeView } from "./key-tree.tsx";
import { useLiveTree } from "./live-tree.ts";

interface SearchPaneProps {
  /** What the user has typed, and the bytes that it stands for. */
  readonly text: string;
  readonly bytes: ByteText;
  readonly roots: TreeRoots;
  /** How often Enter was pressed for this text. Each time starts the search of all keys. */
  readonly submissions: number;
  readonly selected: Target | undefined;
  readonly onSelect: (target: Target) => void;
}

interface SearchState {
  readonly found: readonly ByteText[];
  readonly searched: number;
  readonly total: number;
  /** The result is not refreshed, because that would read everything again. */
  readonly began: Date;
  readonly end?: "whole" | "stopped" | "full";
  readonly error?: unknown;
}

/** The search stops at this many results; more would not be useful. */
const foundMax = 10_000;

export function SearchPane({ text, bytes, roots, submissions, selected, onSelect }: SearchPaneProps) {
  const { gateway, t, format } = useApp();
  const [inValues, setInValues] = useState(false);
  const [state, setState] = useState<SearchState>();
  const running = useRef<AbortController>(undefined);
  const matches = useLiveTree(narrowRoots(roots, bytes), noBytes);
  useEffect(() => {
    setState(undefined);
    return () => running.current?.abort();
  }, [text, inValues]);
  useEffect(() => {
    if (submissions > 0) start();
  }, [submissions, text]);
  const foundTree = useMemo(() => {
    const places = (state?.found ?? []).map((key) => ({ kind: "key", key, lease: "0" }) as const);
    const options = { roots: { top: undefined, places }, separator: noBytes };
    return new KeyTree(gateway, { ...options, onChange: () => {} });
  }, [state?.found]);

  const start = async () => {
    running.current?.abort();
    const stop = new AbortController();
    running.current = stop;
    const began = new Date();
    let found: ByteText[] = [];
    let done: SearchState = { found, searched: 0, total: 0, began };
    setState(done);
    try {
      let before = 0;
      for (const range of listRanges(roots)) {
        for await (const step of search(gateway, { range, bytes, inValues, signal: stop.signal })) {
          if (step.found.length > 0) found = [...found, ...step.found];
          done = { found, searched: before + step.searchedKeys, total: before + step.totalKeys, began };
          if (stop.signal.aborted) return;
          setState(done);
          if (found.length >= foundMax) return setState({ ...done, end: "full" });
        }
        before = done.searched;
      }
      setState({ ...done, end: "whole" });
    } catch (error) {
      if (!stop.signal.aborted) setState({ ...done, error });
    }
  };
  const stop = () => {
    running.current?.abort();
    setState((state) => state && { ...state, end: "stopped" });
  };
  const isRunning = state !== undefined && state.end === undefined && state.error === undefined;
  const progress = state && t.searchProgress(format.number(state.searched), format.number(state.total));

  return (
    <div class="search-pane">
      <form
        class="search-all"
        onSubmit={(event) => {
          event.preventDefault();
          if (!isRunning) start();
        }}
      >
        <Check label={t.alsoInValues} isOn={inValues} onChange={setInValues} />
        {/* The keys differ, or Stop would become the submit button during its click and restart the search. */}
        {isRunning ? (
          <Button key="stop" onClick={stop}>
            {t.stop}
          </Button>
        ) : (
          <Button key="search" type="submit">
            {t.searchAll}
          </Button>
        )}
      </form>
      {state !== undefined && (
        <div class="pad">
          <ProgressBar done={state.searched} total={state.total} label={progress!} />
          <p class="small" role="status">
            {isRunning ? t.searching : t.foundKeys(state.found.length, state.end ?? "stopped")}
          </p>
          <p class="small faint">{t.searchedAt(format.clock(state.began))}</p>
          <Failure error={state.error} onRetry={start} />
        </div>
      )}
      <h3 class="list-title">{state === undefined ? t.beginningWith(text) : t.containing(text)}</h3>
      {roots.top === undefined && <p class="small faint pad">{t.readableOnly}</p>}
      {state === undefined && <Freshness of={matches} />}
      <KeyTreeView
        tree={state === undefined ? matches.tree : foundTree}
        label={state === undefined ? t.beginningWith(text) : t.containing(text)}
        selected={selected}
        onSelect={onSelect}
      />
    </div>
  );
}
