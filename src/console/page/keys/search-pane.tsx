// Search results. Prefix matches appear immediately. Substring search in keys and values runs only on request, as it
// reads everything.
import { useEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import { type ByteText, fromText, keyAfter, noBytes, prefixEnd } from "../model/bytes.ts";
import type { PrefixNode } from "../model/children.ts";
import { parseBytes } from "../model/escapes.ts";
import type { KeyRange } from "../model/kv.ts";
import { search } from "../model/search.ts";
import { KeyTree, type TreeRoots } from "../model/tree.ts";
import { useApp } from "../ui/app.ts";
import type { Target } from "../ui/route.ts";
import { Button, Check, Failure, ProgressBar } from "../ui/widgets.tsx";
import { KeyTreeView } from "./key-tree.tsx";

interface SearchPaneProps {
  readonly text: string;
  readonly roots: TreeRoots | undefined;
  readonly selected: Target | undefined;
  readonly onSelect: (target: Target) => void;
}

interface SearchState {
  readonly found: readonly ByteText[];
  readonly searched: number;
  readonly total: number;
  readonly end?: "whole" | "stopped" | "full";
  readonly error?: unknown;
}

/** The search stops at this many results; more would not be useful. */
const foundMax = 10_000;

/** The ranges that this user may read. */
function listRanges(roots: TreeRoots | undefined): readonly KeyRange[] {
  if (roots?.top !== undefined) return [roots.top.range];
  return (roots?.places ?? []).map((place) =>
    place.kind === "key" ? { key: place.key, end: keyAfter(place.key) } : place.range,
  );
}

export function SearchPane({ text, roots, selected, onSelect }: SearchPaneProps) {
  const { gateway, t, format } = useApp();
  const [inValues, setInValues] = useState(false);
  const [state, setState] = useState<SearchState>();
  const running = useRef<AbortController>(undefined);
  const [, render] = useReducer((turn: number) => turn + 1, 0);
  const parsed = parseBytes(text);
  const prefix = parsed.kind === "bytes" ? parsed.bytes : fromText(text);

  const prefixTree = useMemo(() => {
    const node: PrefixNode = { kind: "prefix", prefix: noBytes, range: { key: prefix, end: prefixEnd(prefix) } };
    const options = { roots: { top: node, places: [] }, separator: noBytes };
    return new KeyTree(gateway, { ...options, onChange: () => render(undefined) });
  }, [gateway, prefix]);
  useEffect(() => () => prefixTree.close(), [prefixTree]);
  useEffect(() => {
    setState(undefined);
    return () => running.current?.abort();
  }, [text]);
  const foundTree = useMemo(() => {
    const places = (state?.found ?? []).map((key) => ({ kind: "key", key, lease: "0" }) as const);
    const options = { roots: { top: undefined, places }, separator: noBytes };
    return new KeyTree(gateway, { ...options, onChange: () => {} });
  }, [state?.found]);

  const start = async () => {
    const stop = new AbortController();
    running.current = stop;
    let found: ByteText[] = [];
    let done: SearchState = { found, searched: 0, total: 0 };
    setState(done);
    try {
      let before = 0;
      for (const range of listRanges(roots)) {
        for await (const step of search(gateway, { range, text, inValues, signal: stop.signal })) {
          if (step.found.length > 0) found = [...found, ...step.found];
          done = { found, searched: before + step.searchedKeys, total: before + step.totalKeys };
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
          <Failure error={state.error} onRetry={start} />
        </div>
      )}
      <h3 class="list-title">{state === undefined ? t.beginningWith(text) : t.containing(text)}</h3>
      <KeyTreeView
        tree={state === undefined ? prefixTree : foundTree}
        label={state === undefined ? t.beginningWith(text) : t.containing(text)}
        selected={selected}
        onSelect={onSelect}
      />
    </div>
  );
}
