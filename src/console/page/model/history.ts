// A key's retained versions, newest first. Each is found by reading the key just before the next version's revision.
// This cannot cross a deletion, so earlier versions are found by scanning the changes since the last compaction.
import type { ByteText } from "./bytes.ts";
import { code, type Gateway, RejectedError } from "./gateway.ts";
import { type Entry, type KeyRange, readKey } from "./kv.ts";
import { type KeyEvent, watch } from "./watch.ts";

export interface Version {
  readonly kind: "put" | "delete";
  readonly revision: bigint;
  /** Absent for a deletion. */
  readonly entry: Entry | undefined;
}

export interface Versions {
  readonly versions: readonly Version[];
  /** What precedes these versions: more versions, a period without the key, or compacted history. */
  readonly before: "more" | "absent" | "compacted";
}

interface HistoryQuery {
  readonly key: ByteText;
  /** Only versions older than this revision. */
  readonly before: bigint;
}

function isCompacted(error: unknown): boolean {
  return error instanceof RejectedError && error.code === code.outOfRange;
}

export async function readVersions(
  gateway: Gateway,
  { key, before, wanted }: HistoryQuery & { readonly wanted: number },
): Promise<Versions> {
  const versions: Version[] = [];
  let revision = before - 1n;
  while (versions.length < wanted) {
    if (revision < 1n) return { versions, before: "absent" };
    let entry: Entry | undefined;
    try {
      entry = await readKey(gateway, key, { revision });
    } catch (error) {
      if (isCompacted(error)) return { versions, before: "compacted" };
      throw error;
    }
    if (entry === undefined) return { versions, before: "absent" };
    versions.push({ kind: "put", revision: entry.modRevision, entry });
    revision = entry.modRevision - 1n;
  }
  return { versions, before: "more" };
}

/** Only this many of the newest results are kept, to limit memory use. */
const foundVersionsMax = 1000;

function toVersion({ kind, entry }: KeyEvent): Version {
  return { kind, revision: entry.modRevision, entry: kind === "put" ? entry : undefined };
}

/** All retained versions and deletions, newest first. */
export function findEarlierVersions(gateway: Gateway, { key, before }: HistoryQuery): Promise<readonly Version[]> {
  const found: Version[] = [];
  const add = (event: KeyEvent) => {
    if (event.entry.modRevision >= before) return false;
    found.push(toVersion(event));
    if (found.length > foundVersionsMax) found.shift();
    return true;
  };
  return replay(gateway, { key, add }).then(() => found.reverse());
}

interface Deletion {
  readonly revision: bigint;
  readonly keys: number;
  /** One of the deleted keys. */
  readonly example: ByteText;
}

/** The deletions in a range, grouped by revision, newest first. */
export async function findDeletions(gateway: Gateway, range: KeyRange): Promise<readonly Deletion[]> {
  const found: Deletion[] = [];
  const add = ({ entry: { key, modRevision: revision } }: KeyEvent) => {
    const last = found.at(-1);
    if (last?.revision === revision) {
      found[found.length - 1] = { ...last, keys: last.keys + 1 };
    } else {
      found.push({ revision, keys: 1, example: key });
      if (found.length > foundVersionsMax) found.shift();
    }
    return true;
  };
  await replay(gateway, { ...range, isForDeletions: true, add });
  return found.reverse();
}

interface Replay extends KeyRange {
  readonly isForDeletions?: boolean;
  /** Returns false to stop the replay. */
  readonly add: (event: KeyEvent) => boolean;
}

/**
 * Upstream etcd 3.4.23 reports progress before it has sent all events, so wait for this many reports with no event in
 * between.
 */
const quietResponsesWanted = 3;

/** Replays all changes since the last compaction. */
function replay(gateway: Gateway, { add, ...options }: Replay): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let quietResponses = 0;
  const finish = () => {
    close();
    resolve();
  };
  const close = watch(gateway, {
    ...options,
    from: 1n,
    onEvents: (events) => {
      quietResponses = 0;
      if (!events.every(add)) finish();
    },
    onProgress: () => {
      if (++quietResponses === quietResponsesWanted) finish();
    },
    onRejected: reject,
  });
  gateway.signal?.addEventListener("abort", () => {
    close();
    reject(gateway.signal?.reason);
  });
  return promise;
}
