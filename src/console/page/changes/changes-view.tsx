// Live view of changes.
import { useEffect, useRef, useState } from "preact/hooks";
import { type ByteText, noBytes, prefixEnd } from "../model/bytes.ts";
import { parseBytes, showBytes } from "../model/escapes.ts";
import { detectFormats } from "../model/formats.ts";
import { isConnectionFailure } from "../model/gateway.ts";
import { readRange } from "../model/kv.ts";
import { type KeyEvent, watch } from "../model/watch.ts";
import { useApp } from "../ui/app.ts";
import { ValueDiff } from "../ui/diff-view.tsx";
import { useLive } from "../ui/live.tsx";
import { formatRoute, goTo, type Target } from "../ui/route.ts";
import { Button, Failure, Field, Note } from "../ui/widgets.tsx";

interface SeenEvent {
  readonly id: number;
  readonly event: KeyEvent;
  readonly time: Date;
}

/** Older events are dropped from the list. */
const eventsMax = 1000;

function useEvents(prefix: ByteText, isPaused: boolean) {
  const { live } = useApp();
  const [events, setEvents] = useState<readonly SeenEvent[]>([]);
  const [error, setError] = useState<unknown>();
  const [isConnected, setConnected] = useState(false);
  // Changes before this revision were compacted before they were received.
  const [gap, setGap] = useState<bigint>();
  const [attempts, setAttempts] = useState(0);
  const next = useRef<{ revision: bigint | undefined; id: number }>({ revision: undefined, id: 0 });
  useEffect(() => {
    next.current.revision = undefined;
    setEvents([]);
    setGap(undefined);
  }, [prefix]);
  useEffect(() => {
    if (isPaused) return;
    setError(undefined);
    const closed = new AbortController();
    const close = watch(live.inBackground(closed.signal), {
      key: prefix,
      end: prefixEnd(prefix),
      from: next.current.revision,
      onStart: (revision) => {
        next.current.revision = revision;
        setConnected(true);
      },
      onEvents: (news) => {
        const time = new Date();
        const seen = news.map((event) => ({ id: next.current.id++, event, time })).reverse();
        next.current.revision = news.at(-1)!.entry.modRevision + 1n;
        setEvents((events) => [...seen, ...events].slice(0, eventsMax));
      },
      onCompacted: setGap,
      onInterrupted: () => setConnected(false),
      onRejected: (error) => {
        setConnected(false);
        setError(error);
      },
    });
    return () => {
      close();
      closed.abort();
      setConnected(false);
    };
  }, [live, prefix, isPaused, attempts]);
  // A watch stays open while its member has no leader, and while `etcdctl console` looks for another member.
  const probe = useLive(
    (gateway) => readRange(gateway, { key: prefix, end: prefixEnd(prefix), limit: 1, keysOnly: true }),
    {
      everyMs: 5_000,
      inputs: [prefix],
    },
  );
  return {
    events,
    error,
    gap,
    isConnected: isConnected && !isConnectionFailure(probe.error),
    retry: () => setAttempts(attempts + 1),
  };
}

export function ChangesView({ target }: { readonly target: Target | undefined }) {
  const { t, format } = useApp();
  const prefix = target?.bytes ?? noBytes;
  const [text, setText] = useState(showBytes(prefix));
  const [isPaused, setPaused] = useState(false);
  const [openId, setOpenId] = useState<number>();
  const { events, error, gap, isConnected, retry } = useEvents(prefix, isPaused);
  const parsed = parseBytes(text);
  useEffect(() => setText(showBytes(prefix)), [prefix]);
  return (
    <div class="page">
      <h1>{t.changes}</h1>
      <form
        class="line-form"
        onSubmit={(event) => {
          event.preventDefault();
          if (parsed.kind === "bytes") goTo("changes", { kind: "prefix", bytes: parsed.bytes });
        }}
      >
        <Field
          label={t.keysBeginningWith}
          value={text}
          onInput={setText}
          placeholder={t.allKeys}
          error={parsed.kind === "bytes" ? undefined : t.invalidEscape}
          isCode
        />
        <Button type="submit" kind="main" disabled={parsed.kind !== "bytes"}>
          {t.watch}
        </Button>
        <Button onClick={() => setPaused(!isPaused)} isPressed={isPaused}>
          {isPaused ? t.resume : t.pause}
        </Button>
      </form>
      <Failure error={error} onRetry={retry} />
      <p class="small faint" role="status">
        {isPaused && t.pausedHint}
        {isConnected && t.watchingHint(prefix === "" ? t.allKeys : showBytes(prefix))}
        {!isPaused && !isConnected && error === undefined && t.connectingHint}
      </p>
      {gap !== undefined && <Note kind="warning">{t.changesCompacted(format.number(gap))}</Note>}
      {events.length === 0 && isConnected && gap === undefined && <Note>{t.noChangesYet}</Note>}
      {events.length > 0 && (
        <table class="events">
          <thead>
            <tr>
              <th>{t.time}</th>
              <th class="number">{t.revision}</th>
              <th>{t.change}</th>
              <th>{t.key}</th>
              <th class="number">{t.size}</th>
              <th />
            </tr>
          </thead>
          <tbody>
            {events.map(({ id, event, time }) => (
              <EventRows
                key={id}
                event={event}
                time={format.clock(time)}
                isOpen={id === openId}
                onToggle={() => setOpenId(id === openId ? undefined : id)}
              />
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

interface EventRowsProps {
  readonly event: KeyEvent;
  readonly time: string;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

function EventRows({ event: { kind, entry, previous }, time, isOpen, onToggle }: EventRowsProps) {
  const { t, format } = useApp();
  const isNew = previous === undefined;
  const shownFormat = detectFormats((kind === "put" ? entry : previous)?.value ?? noBytes, entry.key)[0]!;
  return (
    <>
      <tr>
        <td class="nowrap">{time}</td>
        <td class="number">{format.number(entry.modRevision)}</td>
        <td class={kind === "delete" ? "bad-text" : isNew ? "good-text" : ""}>
          {kind === "delete" ? t.deleted : isNew ? t.created : t.changed}
        </td>
        <td class="code long">
          <a href={formatRoute("keys", { kind: "key", bytes: entry.key })}>{showBytes(entry.key)}</a>
        </td>
        <td class="number nowrap">{kind === "put" && format.bytes(entry.value.length)}</td>
        <td>
          <button type="button" class="button quiet" aria-expanded={isOpen} onClick={onToggle}>
            {t.difference}
          </button>
        </td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={6}>
            <ValueDiff
              before={previous?.value}
              after={kind === "put" ? entry.value : undefined}
              format={shownFormat}
              label={t.difference}
            />
          </td>
        </tr>
      )}
    </>
  );
}
