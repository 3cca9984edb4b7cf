// A key's retained versions, with diffs and restore.
import { useState } from "preact/hooks";
import type { ConsoleWriters } from "../../contract.ts";
import { type ByteText, noBytes } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { detectFormats } from "../model/formats.ts";
import type { Gateway } from "../model/gateway.ts";
import { findEarlierVersions, readVersions, type Version, type Versions } from "../model/history.ts";
import { type Entry, readRange } from "../model/kv.ts";
import { isLeaseMissing } from "../model/leases.ts";
import { change } from "../model/transactions.ts";
import { isDenied } from "../model/users.ts";
import { useApp } from "../ui/app.ts";
import { ValueDiff } from "../ui/diff-view.tsx";
import { Freshness, type Live, useLive } from "../ui/live.tsx";
import { Button, Choice, describeError, Failure } from "../ui/widgets.tsx";
import type { KeyState } from "./live-entry.ts";
import { IfWritable } from "./writable.tsx";

interface HistoryPaneProps {
  readonly name: ByteText;
  readonly current: KeyState;
}

const versionsPerStep = 20;

interface History extends Versions {
  /** The entry for which it was read. */
  readonly of: Entry | undefined;
  /** The history before the key's latest creation was searched too. */
  readonly isWhole: boolean;
}

async function readMore(gateway: Gateway, key: ByteText, known: History): Promise<History> {
  const { of, versions } = known;
  const before = versions.at(-1)?.revision ?? (await readRange(gateway, { key, countOnly: true })).revision + 1n;
  if (known.before === "absent") {
    const earlier = await findEarlierVersions(gateway, { key, before });
    return { of, versions: [...versions, ...earlier], before: "absent", isWhole: true };
  }
  const more = await readVersions(gateway, { key, before, wanted: versionsPerStep });
  return { of, versions: [...versions, ...more.versions], before: more.before, isWhole: false };
}

/** Each reload adds a step to the history, until the key changes. */
function useHistory(key: ByteText, current: Entry | undefined): Live<History> {
  return useLive<History>(
    async (gateway, previous) => {
      const empty = { of: current, versions: [], before: "more", isWhole: false } as const;
      const history = await readMore(
        gateway,
        key,
        previous !== undefined && previous.of === current ? previous : empty,
      );
      // A deleted key has only versions from before its deletion.
      const isGone = history.versions.length === 0 && history.before === "absent" && !history.isWhole;
      return isGone ? readMore(gateway, key, history) : history;
    },
    { everyMs: "once", inputs: [current] },
  );
}

/** The authors of the changes. Undefined if the host has no audit log. */
function useWriters(versions: readonly Version[]): Live<ConsoleWriters | undefined> {
  const { host } = useApp();
  const changes = versions.map(({ revision, kind }) => ({
    revision: String(revision),
    type: kind === "put" ? "PUT" : "DELETE",
  }));
  return useLive(
    async (gateway) => {
      if (host.unanswered.writers !== undefined || changes.length === 0) return undefined;
      return gateway.callHost<ConsoleWriters>("writers", { changes: changes.slice(0, 1000) });
    },
    { everyMs: "once", inputs: [changes.length, changes[0]?.revision] },
  );
}

/** Says why authors may be missing. */
function WritersNote({ of: { value, error } }: { readonly of: Live<ConsoleWriters | undefined> }) {
  const app = useApp();
  const { t, host } = app;
  if (host.unanswered.writers !== undefined) {
    return (
      <p class="faint small pad">
        {t.writersElsewhere} <code>{host.unanswered.writers}</code>
      </p>
    );
  }
  if (error !== undefined) {
    return (
      <p class="faint small pad">{isDenied(error) ? t.writersForRoot : describeError(app, error, { isRead: true })}</p>
    );
  }
  return (
    <>
      {value?.unreadable.map(({ file, code }) => (
        <p key={file} class="warning-text small pad">
          {code === "ENOENT" ? t.auditLogMissing(file) : t.auditLogUnreadable(file, code)}
        </p>
      ))}
    </>
  );
}

export function HistoryPane({ name, current }: HistoryPaneProps) {
  const { t, format } = useApp();
  const live = useHistory(name, current.entry);
  const history = live.value;
  const [chosen, setChosen] = useState<bigint>();
  const writers = useWriters(history?.versions ?? []);
  const versions = history?.versions ?? [];
  const at = Math.max(
    0,
    versions.findIndex(({ revision }) => revision === chosen),
  );
  const version = versions[at];
  return (
    <div class="history">
      <Freshness of={live} />
      <div class="versions">
        <ol aria-label={t.versions}>
          {versions.map(({ revision, kind, entry }, index) => (
            <li key={String(revision)}>
              <button
                type="button"
                class={index === at ? "chosen" : ""}
                aria-pressed={index === at}
                onClick={() => setChosen(revision)}
              >
                <b>{format.number(revision)}</b>
                {kind === "delete" && <span class="bad-text">{t.deleted}</span>}
                {entry?.version === 1n && <span>{t.created}</span>}
                <WriterLine writer={writers.value?.writers[String(revision)]} />
              </button>
            </li>
          ))}
        </ol>
        {history !== undefined && <HistoryEnd history={history} onMore={live.reload} />}
        <WritersNote of={writers} />
      </div>
      {version !== undefined && <VersionPane {...{ name, version, current }} previous={versions[at + 1]} />}
    </div>
  );
}

function WriterLine({ writer }: { readonly writer: ConsoleWriters["writers"][string] | undefined }) {
  const { format } = useApp();
  if (writer === undefined) return null;
  const name = writer.user ?? writer.certificate ?? writer.remote;
  return (
    <small>
      {name}, {format.time(new Date(writer.time))}
    </small>
  );
}

function HistoryEnd({ history, onMore }: { readonly history: History; readonly onMore: () => void }) {
  const { t } = useApp();
  if (history.before === "compacted") return <p class="faint small pad">{t.olderCompacted}</p>;
  if (history.isWhole) {
    return <p class="faint small pad">{history.versions.length === 0 ? t.noHistory : t.wholeHistory}</p>;
  }
  if (history.before === "more") return <Button onClick={onMore}>{t.showOlder}</Button>;
  // Only a replay of all retained changes can tell whether the key existed before. That is too costly to do unasked.
  return (
    <>
      <p class="faint small pad">{t.historySinceCreation}</p>
      <Button onClick={onMore}>{t.findEarlier}</Button>
    </>
  );
}

interface VersionPaneProps extends HistoryPaneProps {
  readonly version: Version;
  readonly previous: Version | undefined;
}

function VersionPane({ name, version, previous, current }: VersionPaneProps) {
  const { gateway, t, format, notify } = useApp();
  const [against, setAgainst] = useState<"previous" | "current">("previous");
  const [error, setError] = useState<unknown>();
  const value = version.entry?.value;
  const shownFormat = detectFormats(value ?? noBytes, showBytes(name))[0]!;
  const other = against === "previous" ? previous?.entry?.value : current.entry?.value;
  const restore = async () => {
    setError(undefined);
    try {
      const seenRevision = current.entry?.modRevision ?? 0n;
      // An existing key keeps its lease, and a deleted one gets its former lease back.
      const lease = (current.entry ?? version.entry)?.lease ?? "0";
      const outcome = await change(gateway, [{ kind: "put", key: name, value: value ?? noBytes, lease, seenRevision }]);
      notify({ text: outcome.kind === "done" ? t.restored : t.notSavedChanged });
    } catch (error) {
      setError(isLeaseMissing(error) ? new Error(`${t.expiredKeys(1, format.number(1))} ${showBytes(name)}`) : error);
    }
  };
  const label = t.changeOf(format.number(version.revision));
  return (
    <div class="version">
      <div class="tools">
        <Choice
          label={t.compareWith}
          value={against}
          onChange={setAgainst}
          options={[
            ["previous", t.versionBefore],
            ["current", t.versionNow],
          ]}
        />
        {value !== undefined && current.entry?.value !== value && (
          <IfWritable range={{ key: name }}>
            <Button onClick={restore} disabled={current.isSettling}>
              {t.restoreVersion}
            </Button>
          </IfWritable>
        )}
      </div>
      <Failure error={error} />
      {against === "previous" ? (
        <ValueDiff before={other} after={value} format={shownFormat} label={label} />
      ) : (
        <ValueDiff before={value} after={other} format={shownFormat} label={label} />
      )}
    </div>
  );
}
