// A key's retained versions, with diffs and restore.
import { useState } from "preact/hooks";
import type { ConsoleWriters } from "../../contract.ts";
import { type ByteText, noBytes } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { comparableText, detectFormats } from "../model/formats.ts";
import type { Gateway } from "../model/gateway.ts";
import { findEarlierVersions, readVersions, type Version, type Versions } from "../model/history.ts";
import { readRange } from "../model/kv.ts";
import { isLeaseMissing } from "../model/leases.ts";
import { change } from "../model/transactions.ts";
import { useApp } from "../ui/app.ts";
import { DiffView } from "../ui/diff-view.tsx";
import { Freshness, useLive } from "../ui/live.tsx";
import { Button, Choice, describeError, Failure } from "../ui/widgets.tsx";
import type { KeyState } from "./live-entry.ts";

interface HistoryPaneProps {
  readonly name: ByteText;
  readonly current: KeyState;
}

const versionsPerStep = 20;

interface History extends Versions {
  /** The state of the key for which it was read. */
  readonly of: KeyState;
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
function useHistory(key: ByteText, current: KeyState) {
  return useLive<History>(
    async (gateway, previous) => {
      const empty = { of: current, versions: [], before: "more", isWhole: false } as const;
      const history = await readMore(gateway, key, previous?.of === current ? previous : empty);
      // A deleted key has only versions from before its deletion.
      const isGone = history.versions.length === 0 && history.before === "absent" && !history.isWhole;
      return isGone ? readMore(gateway, key, history) : history;
    },
    { everyMs: "once", inputs: [current] },
  );
}

/** The authors of the changes, or the error from looking them up, or the command that lists them. */
function useWriters(versions: readonly Version[]) {
  const app = useApp();
  const { host } = app;
  const changes = versions.map(({ revision, kind }) => ({
    revision: String(revision),
    type: kind === "put" ? "PUT" : "DELETE",
  }));
  const { value, error } = useLive(
    async (gateway) => {
      if (host.unanswered.writers !== undefined || changes.length === 0) return undefined;
      return gateway.callHost<ConsoleWriters>("writers", { changes: changes.slice(0, 1000) });
    },
    { everyMs: "once", inputs: [changes.length, changes[0]?.revision] },
  );
  return {
    writers: value?.writers ?? {},
    failure: error === undefined ? undefined : describeError(app, error),
    command: host.unanswered.writers,
  };
}

export function HistoryPane({ name, current }: HistoryPaneProps) {
  const { t, format } = useApp();
  const live = useHistory(name, current);
  const history = live.value;
  const [chosen, setChosen] = useState<bigint>();
  const { writers, failure, command } = useWriters(history?.versions ?? []);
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
          {versions.map(({ revision, kind }, index) => (
            <li key={String(revision)}>
              <button
                type="button"
                class={index === at ? "chosen" : ""}
                aria-pressed={index === at}
                onClick={() => setChosen(revision)}
              >
                <b>{format.number(revision)}</b>
                {kind === "delete" && <span class="bad-text">{t.deleted}</span>}
                <WriterLine writer={writers[String(revision)]} />
              </button>
            </li>
          ))}
        </ol>
        {history !== undefined && <HistoryEnd history={history} onMore={live.reload} />}
        {failure !== undefined && <p class="faint small pad">{failure}</p>}
        {command !== undefined && (
          <p class="faint small pad">
            {t.writersElsewhere} <code>{command}</code>
          </p>
        )}
      </div>
      {version !== undefined && (
        <VersionPane {...{ name, version, current }} previous={versions[at + 1]} isNewest={at === 0} />
      )}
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
  return <Button onClick={onMore}>{history.before === "more" ? t.showOlder : t.findEarlier}</Button>;
}

interface VersionPaneProps extends HistoryPaneProps {
  readonly version: Version;
  readonly previous: Version | undefined;
  readonly isNewest: boolean;
}

function VersionPane({ name, version, previous, current, isNewest }: VersionPaneProps) {
  const { gateway, t, format, notify } = useApp();
  const [against, setAgainst] = useState<"previous" | "current">("previous");
  const [error, setError] = useState<unknown>();
  const value = version.entry?.value;
  const shownFormat = detectFormats(value ?? noBytes, showBytes(name))[0]!;
  const text = (value: ByteText | undefined) => comparableText(value ?? noBytes, shownFormat);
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
        {value !== undefined && !(isNewest && current.entry?.value === value) && (
          <Button onClick={restore}>{t.restoreVersion}</Button>
        )}
      </div>
      <Failure error={error} />
      {against === "previous" ? (
        <DiffView before={text(other)} after={text(value)} label={label} />
      ) : (
        <DiffView before={text(value)} after={text(other)} label={label} />
      )}
    </div>
  );
}
