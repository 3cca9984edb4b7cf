// Bulk writes: copy, move, restore and import. A transfer is previewed, then written in batches of one transaction
// each. Keys modified after the preview are skipped and reported. A rerun after an interruption skips the keys already
// written.
import { findEndedLeases, judgeKey, type Rules, type Verdict } from "../../../admin/undo/judge-key.ts";
import { type ByteText, isInRange, toBase64 } from "./bytes.ts";
import type { Gateway } from "./gateway.ts";
import { type Entry, type JsonEntry, type JsonHeader, type KeyRange, readPages, readRange, toEntry } from "./kv.ts";
import { isLeaseMissing, leaseExists } from "./leases.ts";
import { type Change, change, deleteRange } from "./transactions.ts";

export interface PendingPut {
  readonly key: ByteText;
  readonly value: ByteText;
  /** If absent, a new key gets no lease and an existing key keeps its lease. */
  readonly lease?: string;
}

export interface Transfer {
  /** Every call yields the same keys, and each key once. */
  readonly pages: (signal: AbortSignal) => AsyncIterable<readonly PendingPut[]>;
  /** The source of a move, which is deleted once all its keys are copied. */
  readonly moved?: CopyOptions;
}

/** A key makes the transfer impossible. Nothing has been written. */
export class TransferRefusedError extends Error {
  readonly reason: "emptyKey" | "insideSource" | "outsidePrefix" | "sourceChanged";
  readonly key: ByteText;

  constructor(reason: TransferRefusedError["reason"], key: ByteText) {
    super(reason);
    this.reason = reason;
    this.key = key;
  }
}

interface TransferOptions {
  readonly signal: AbortSignal;
}

export interface Preview {
  readonly created: number;
  readonly overwritten: number;
  readonly same: number;
  /** The keys that are left out, because their lease has ended. */
  readonly expired: readonly ByteText[];
  /** The first keys that will be written. */
  readonly examples: readonly { readonly key: ByteText; readonly isNew: boolean }[];
  /** The keys were compared as of this revision, or of a later one. */
  readonly revision: bigint;
}

export interface Progress {
  readonly written: number;
  /** Keys that already match. */
  readonly same: number;
  /** Existing keys that must not be overwritten. */
  readonly kept: number;
  /** Changed by others since the preview. */
  readonly conflicts: readonly ByteText[];
  /** Left out, because their lease has ended. */
  readonly expired: readonly ByteText[];
  /** Why the source of a move was not deleted. */
  readonly sourceKept?: "notAllCopied" | "modified";
}

export const noProgress: Progress = { written: 0, same: 0, kept: 0, conflicts: [], expired: [] };

/** Upstream servers accept transactions of 128 operations, and requests of 1.5 MiB. */
const keysPerBatch = 100;
const bytesPerBatch = 512 * 1024;
export const examplesMax = 8;

async function* parts(pages: AsyncIterable<readonly PendingPut[]>): AsyncGenerator<readonly PendingPut[]> {
  let part: PendingPut[] = [];
  let bytes = 0;
  for await (const page of pages) {
    for (const wanted of page) {
      const size = wanted.key.length + wanted.value.length;
      if (part.length === keysPerBatch || (part.length > 0 && bytes + size > bytesPerBatch)) {
        yield part;
        part = [];
        bytes = 0;
      }
      part.push(wanted);
      bytes += size;
    }
  }
  if (part.length > 0) yield part;
}

interface CurrentState extends Pick<Rules, "endedLeases"> {
  readonly revision: bigint;
  readonly entries: ReadonlyMap<ByteText, Entry>;
}

async function readCurrent(gateway: Gateway, part: readonly PendingPut[], signal: AbortSignal): Promise<CurrentState> {
  const response = await gateway.call<{
    readonly header: JsonHeader;
    readonly responses?: readonly { response_range?: { kvs?: readonly JsonEntry[] } }[];
  }>("kv/txn", { success: part.map(({ key }) => ({ request_range: { key: toBase64(key) } })) }, { signal });
  const found = (response.responses ?? []).flatMap((r) => r.response_range?.kvs ?? []).map(toEntry);
  const leases = part.map(({ lease = "0" }) => lease);
  return {
    revision: BigInt(response.header.revision ?? 0),
    entries: new Map(found.map((entry) => [entry.key, entry])),
    endedLeases: await findEndedLeases(leases, (id) => leaseExists(gateway, id, signal)),
  };
}

function judge(
  { key, value, lease }: PendingPut,
  { entries, endedLeases }: CurrentState,
  overwrites: boolean,
): Verdict {
  const current = entries.get(key);
  return judgeKey({ value, lease: lease ?? current?.lease ?? "0" }, current, { endedLeases, overwrites });
}

/**
 * Yields the preview so far after each batch.
 * @throws {TransferRefusedError}
 */
export async function* previewTransfer(
  gateway: Gateway,
  { pages, moved }: Transfer,
  { signal }: TransferOptions,
): AsyncGenerator<Preview> {
  const examples: { key: ByteText; isNew: boolean }[] = [];
  const expired: ByteText[] = [];
  let preview: Preview = { created: 0, overwritten: 0, same: 0, expired, examples, revision: 0n };
  for await (const part of parts(pages(signal))) {
    // Such a key would be deleted with the source. After an interruption, it could not be told from a source key.
    const inside = moved && part.find(({ key }) => isInRange(key, moved.range));
    if (inside !== undefined) throw new TransferRefusedError("insideSource", inside.key);
    const current = await readCurrent(gateway, part, signal);
    let { created, overwritten, same } = preview;
    for (const wanted of part) {
      const verdict = judge(wanted, current, true);
      if (verdict === "same") same++;
      else if (verdict === "expired") expired.push(wanted.key);
      else {
        if (verdict === "add") created++;
        else overwritten++;
        if (examples.length < examplesMax) examples.push({ key: wanted.key, isNew: verdict === "add" });
      }
    }
    // Keep the first revision: the preview may have missed changes made while later batches were compared.
    preview = { created, overwritten, same, expired, examples, revision: preview.revision || current.revision };
    yield preview;
  }
  if (preview.revision === 0n) yield preview;
}

interface ApplyOptions extends TransferOptions {
  /** The preview's revision. */
  readonly revision: bigint;
  readonly overwrites: boolean;
}

/** Yields the progress after each batch, and the outcome last. A move must have passed `previewTransfer`. */
export async function* applyTransfer(
  gateway: Gateway,
  { pages, moved }: Transfer,
  { signal, ...options }: ApplyOptions,
): AsyncGenerator<Progress> {
  let progress = noProgress;
  yield progress;
  const atOnce = moved && (await planAtomicMove(gateway, moved));
  signal.throwIfAborted();
  if (atOnce !== undefined && (await tryChanges(gateway, atOnce))) {
    yield { ...progress, written: atOnce.length / 2 };
    return;
  }
  if (moved !== undefined && !(await hasSameCount(gateway, moved))) {
    throw new TransferRefusedError("sourceChanged", moved.from);
  }
  for await (const part of parts(pages(signal))) {
    for (let isWritten = false; !isWritten;) {
      signal.throwIfAborted();
      const plan = planBatch(part, await readCurrent(gateway, part, signal), options);
      // If a concurrent write has won or a lease has ended, the next attempt reports those keys.
      isWritten = plan.changes.length === 0 || (await tryChanges(gateway, plan.changes));
      if (!isWritten) continue;
      progress = {
        written: progress.written + plan.changes.length,
        same: progress.same + plan.same,
        kept: progress.kept + plan.kept,
        conflicts: [...progress.conflicts, ...plan.conflicts],
        expired: [...progress.expired, ...plan.expired],
      };
    }
    yield progress;
  }
  if (moved === undefined) return;
  signal.throwIfAborted();
  if (progress.kept > 0 || progress.conflicts.length > 0) yield { ...progress, sourceKept: "notAllCopied" };
  else if (
    !(await hasSameCount(gateway, moved)) ||
    (await deleteRange(gateway, moved.range, moved.revision)).kind === "conflict"
  ) {
    yield { ...progress, sourceKept: "modified" };
  }
}

/** No comparison of revisions notices a deleted key, which a move would bring back under its new name. */
async function hasSameCount(gateway: Gateway, { range, revision }: CopyOptions): Promise<boolean> {
  const count = async (at?: bigint) => (await readRange(gateway, { ...range, revision: at, countOnly: true })).count;
  return (await count(revision)) === (await count());
}

async function tryChanges(gateway: Gateway, changes: readonly Change[]): Promise<boolean> {
  try {
    return (await change(gateway, changes)).kind === "done";
  } catch (error) {
    if (isLeaseMissing(error)) return false;
    throw error;
  }
}

interface BatchPlan extends Omit<Progress, "written"> {
  readonly changes: readonly Change[];
}

function planBatch(
  part: readonly PendingPut[],
  current: CurrentState,
  { revision, overwrites }: Omit<ApplyOptions, "signal">,
): BatchPlan {
  const changes: Change[] = [];
  const conflicts: ByteText[] = [];
  const expired: ByteText[] = [];
  let same = 0;
  let kept = 0;
  for (const wanted of part) {
    const verdict = judge(wanted, current, overwrites);
    const seenRevision = current.entries.get(wanted.key)?.modRevision ?? 0n;
    if (verdict === "same") same++;
    else if (verdict === "expired") expired.push(wanted.key);
    else if (seenRevision > revision) conflicts.push(wanted.key);
    else if (verdict === "kept") kept++;
    else changes.push({ kind: "put", ...wanted, seenRevision });
  }
  return { changes, conflicts, expired, same, kept };
}

interface Renaming {
  /** The prefix to replace. */
  readonly from: ByteText;
  readonly to: ByteText;
}

/** Distinct keys get distinct names. */
function rename(key: ByteText, { from, to }: Renaming): ByteText {
  if (!key.startsWith(from)) throw new TransferRefusedError("outsidePrefix", key);
  if (key === from && to === "") throw new TransferRefusedError("emptyKey", key);
  return (to + key.slice(from.length)) as ByteText;
}

interface CopyOptions extends Renaming {
  readonly range: KeyRange;
  readonly revision: bigint;
  readonly keepsLeases: boolean;
}

/** The source is read at one revision, so the transfer never reads what it has written. */
function copyPages(gateway: Gateway, options: CopyOptions): Transfer["pages"] {
  const { range, revision, keepsLeases } = options;
  return async function* (signal) {
    for await (const { entries } of readPages(gateway, { ...range, revision, signal })) {
      yield entries.map(({ key, value, lease }) => ({
        key: rename(key, options),
        value,
        ...(keepsLeases ? { lease } : {}),
      }));
    }
  };
}

/** Copies or moves a key, or the keys of a prefix, as they are now. */
export async function planCopy(
  gateway: Gateway,
  { range, to, isMove }: { readonly range: KeyRange; readonly to: ByteText; readonly isMove: boolean },
): Promise<Transfer> {
  const { revision } = await readRange(gateway, { ...range, countOnly: true });
  const options = { range, from: range.key, to, revision, keepsLeases: isMove };
  return { pages: copyPages(gateway, options), ...(isMove ? { moved: options } : {}) };
}

/** Writes the keys of a range back as they were at a revision. */
export function planRestore(
  gateway: Gateway,
  { range, revision }: { readonly range: KeyRange; readonly revision: bigint },
): Transfer {
  return { pages: copyPages(gateway, { range, from: range.key, to: range.key, revision, keepsLeases: true }) };
}

export function planImport(keys: readonly PendingPut[], renaming: Renaming): Transfer {
  return {
    async *pages() {
      yield keys.map(({ key, value }) => ({ key: rename(key, renaming), value }));
    },
  };
}

/** Maximum keys moved in one transaction. Each takes two operations. */
const movedAtOnceMax = 50;

/** The changes fail if a new name is taken. Returns undefined if they do not fit in one transaction. */
async function planAtomicMove(gateway: Gateway, options: CopyOptions): Promise<readonly Change[] | undefined> {
  const { range, revision } = options;
  const changes: Change[] = [];
  let bytes = 0;
  for await (const { entries, hasMore } of readPages(gateway, { ...range, revision })) {
    if (hasMore || entries.length > movedAtOnceMax) return undefined;
    for (const { key, value, lease, modRevision } of entries) {
      changes.push({ kind: "put", key: rename(key, options), value, lease, seenRevision: 0n });
      changes.push({ kind: "delete", key, seenRevision: modRevision });
      bytes += key.length + value.length;
    }
  }
  return bytes > bytesPerBatch ? undefined : changes;
}
