// Live view of changes.
import { useEffect, useRef, useState } from "preact/hooks";
import { type ByteText, noBytes, prefixEnd } from "../model/bytes.ts";
import { parseBytes, showBytes } from "../model/escapes.ts";
import { comparableText, detectFormats } from "../model/formats.ts";
import type { RejectedError } from "../model/gateway.ts";
import { type KeyEvent, watch } from "../model/watch.ts";
import { useApp } from "../ui/app.ts";
import { DiffView } from "../ui/diff-view.tsx";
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
  const { gateway } = useApp();
  const [events, setEvents] = useState<readonly SeenEvent[]>([]);
  const [error, setError] = useState<RejectedError>();
  const next = useRef<{ revision: bigint | undefined; id: number }>({ revision: undefined, id: 0 });
  useEffect(() => {
    next.current.revision = undefined;
    setEvents([]);
  }, [prefix]);
  useEffect(() => {
    if (isPaused) return;
    setError(undefined);
    return watch(gateway, {
      key: prefix,
      end: prefixEnd(prefix),
      from: next.current.revision,
      onStart: (revision) => {
        next.current.revision = revision;
      },
      onEvents: (news) => {
        const time = new Date();
        const seen = news.map((event) => ({ id: next.current.id++, event, time })).reverse();
        next.current.revision = news.at(-1)!.entry.modRevision + 1n;
        setEvents((events) => [...seen, ...events].slice(0, eventsMax));
      },
      onRejected: setError,
    });
  }, [gateway, prefix, isPaused]);
  return { events, error };
}

export function ChangesView({ target }: { readonly target: Target | undefined }) {
  const { t, format } = useApp();
  const prefix = target?.bytes ?? noBytes;
  const [text, setText] = useState(showBytes(prefix));
  const [isPaused, setPaused] = useState(false);
  const [openId, setOpenId] = useState<number>();
  const { events, error } = useEvents(prefix, isPaused);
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
      <Failure error={error} />
      <p class="small faint" role="status">
        {isPaused ? t.pausedHint : t.watchingHint(prefix === "" ? t.allKeys : showBytes(prefix))}
      </p>
      {events.length === 0 && !isPaused && <Note>{t.noChangesYet}</Note>}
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
  const text = (value: ByteText | undefined) => comparableText(value ?? noBytes, shownFormat);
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
            <DiffView
              before={text(previous?.value)}
              after={kind === "put" ? text(entry.value) : ""}
              label={t.difference}
            />
          </td>
        </tr>
      )}
    </>
  );
}
