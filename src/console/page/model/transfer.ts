// Bulk writes: copy, move, restore and import. A transfer is previewed, then written in batches of one transaction
// each. Keys modified after the preview are skipped and reported. A rerun after an interruption skips the keys already
// written.
import { type ByteText, toBase64 } from "./bytes.ts";
import type { Gateway } from "./gateway.ts";
import { type Entry, type JsonEntry, type JsonHeader, type KeyRange, readPages, toEntry } from "./kv.ts";
import { type Change, change } from "./transactions.ts";

export interface PendingPut {
  readonly key: ByteText;
  readonly value: ByteText;
  /** If absent, a new key gets no lease and an existing key keeps its lease. */
  readonly lease?: string;
}

export type PendingPutPages = (signal: AbortSignal) => AsyncIterable<readonly PendingPut[]>;

interface TransferOptions {
  readonly signal: AbortSignal;
}

export interface Preview {
  readonly created: number;
  readonly overwritten: number;
  readonly same: number;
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
}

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

interface CurrentEntries {
  readonly revision: bigint;
  readonly entries: ReadonlyMap<ByteText, Entry>;
}

async function readCurrent(gateway: Gateway, keys: readonly ByteText[], signal?: AbortSignal): Promise<CurrentEntries> {
  const response = await gateway.call<{
    readonly header: JsonHeader;
    readonly responses?: readonly { response_range?: { kvs?: readonly JsonEntry[] } }[];
  }>("kv/txn", { success: keys.map((key) => ({ request_range: { key: toBase64(key) } })) }, { signal });
  const found = (response.responses ?? []).flatMap((r) => r.response_range?.kvs ?? []).map(toEntry);
  return {
    revision: BigInt(response.header.revision ?? 0),
    entries: new Map(found.map((entry) => [entry.key, entry])),
  };
}

/** Yields the preview so far after each batch. */
export async function* previewTransfer(
  gateway: Gateway,
  pages: PendingPutPages,
  { signal }: TransferOptions,
): AsyncGenerator<Preview> {
  const examples: { key: ByteText; isNew: boolean }[] = [];
  let preview: Preview = { created: 0, overwritten: 0, same: 0, examples, revision: 0n };
  for await (const part of parts(pages(signal))) {
    const { revision, entries } = await readCurrent(
      gateway,
      part.map(({ key }) => key),
      signal,
    );
    let { created, overwritten, same } = preview;
    for (const { key, value } of part) {
      const current = entries.get(key);
      if (current?.value === value) {
        same++;
        continue;
      }
      if (current === undefined) created++;
      else overwritten++;
      if (examples.length < examplesMax) examples.push({ key, isNew: current === undefined });
    }
    // Keep the first revision: the preview may have missed changes made while later batches were compared.
    preview = { created, overwritten, same, examples, revision: preview.revision === 0n ? revision : preview.revision };
    yield preview;
  }
  if (preview.revision === 0n) yield preview;
}

interface ApplyOptions extends TransferOptions {
  /** The preview's revision. */
  readonly revision: bigint;
  readonly overwrites: boolean;
}

/** Yields the progress after each batch. */
export async function* applyTransfer(
  gateway: Gateway,
  pages: PendingPutPages,
  { signal, revision, overwrites }: ApplyOptions,
): AsyncGenerator<Progress> {
  let progress: Progress = { written: 0, same: 0, kept: 0, conflicts: [] };
  yield progress;
  for await (const part of parts(pages(signal))) {
    for (let isWritten = false; !isWritten; ) {
      signal.throwIfAborted();
      const { entries } = await readCurrent(
        gateway,
        part.map(({ key }) => key),
        signal,
      );
      const plan = planBatch(part, { entries, revision, overwrites });
      const outcome = plan.changes.length === 0 ? undefined : await change(gateway, plan.changes);
      // A concurrent write won. The retry reports its keys as conflicts.
      if (outcome?.kind === "conflict") continue;
      isWritten = true;
      progress = {
        written: progress.written + plan.changes.length,
        same: progress.same + plan.same,
        kept: progress.kept + plan.kept,
        conflicts: [...progress.conflicts, ...plan.conflicts],
      };
    }
    yield progress;
  }
}

interface BatchPlan {
  readonly changes: readonly Change[];
  readonly conflicts: readonly ByteText[];
  readonly same: number;
  readonly kept: number;
}

function planBatch(
  part: readonly PendingPut[],
  { entries, revision, overwrites }: Pick<CurrentEntries, "entries"> & Omit<ApplyOptions, "signal">,
): BatchPlan {
  const changes: Change[] = [];
  const conflicts: ByteText[] = [];
  let same = 0;
  let kept = 0;
  for (const wanted of part) {
    const current = entries.get(wanted.key);
    if (current?.value === wanted.value) same++;
    else if (current !== undefined && current.modRevision > revision) conflicts.push(wanted.key);
    else if (current !== undefined && !overwrites) kept++;
    else changes.push({ kind: "put", ...wanted, seenRevision: current?.modRevision ?? 0n });
  }
  return { changes, conflicts, same, kept };
}

interface CopyOptions {
  readonly range: KeyRange;
  /** The prefix to replace. */
  readonly from: ByteText;
  readonly to: ByteText;
  readonly revision: bigint;
  readonly keepsLeases?: boolean;
}

/** The keys of a range as they were at a revision, under another prefix or the same one. */
export function copyPages(gateway: Gateway, options: CopyOptions): PendingPutPages {
  const { range, from, to, revision, keepsLeases = false } = options;
  return async function* (signal) {
    for await (const { entries } of readPages(gateway, { ...range, revision, signal })) {
      yield entries.map(({ key, value, lease }) => ({
        key: (to + key.slice(from.length)) as ByteText,
        value,
        ...(keepsLeases && lease !== "0" ? { lease } : {}),
      }));
    }
  };
}

/** Maximum keys moved in one transaction. Each takes two operations. */
const movedAtOnceMax = 50;

/** Plans a move as a single transaction. Returns undefined if there are too many keys or bytes for one. */
export async function planMove(gateway: Gateway, options: CopyOptions): Promise<readonly Change[] | undefined> {
  const changes: Change[] = [];
  let bytes = 0;
  for await (const { entries, hasMore } of readPages(gateway, options.range)) {
    if (hasMore || entries.length > movedAtOnceMax) return undefined;
    for (const { key, value, lease, modRevision } of entries) {
      const newKey = (options.to + key.slice(options.from.length)) as ByteText;
      changes.push({ kind: "put", key: newKey, value, lease, seenRevision: 0n });
      changes.push({ kind: "delete", key, seenRevision: modRevision });
      bytes += value.length;
    }
  }
  return bytes > bytesPerBatch ? undefined : changes;
}
