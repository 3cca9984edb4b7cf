import { type Clock, Slicer } from "../../platform/base/index.ts";
import type { Backend, Segment } from "../backend/index.ts";
import { CorruptPageError } from "./errors.ts";
import { KeyBatch } from "./key-batch.ts";
import type { KeyIndex } from "./key-index.ts";
import { decodeKeyValue, isBlank, readDeletion, readPut } from "./key-value.ts";
import { emptyStoreRevision, encodeEtcdRevision, neverCompacted, readEtcdRevision } from "./revision.ts";
import type { StoreOptions } from "./store-contract.ts";
import { findIfNewest, type StoredHead, visitHeads } from "./stored-heads.ts";

export const scheduledCompactKey = Buffer.from("scheduledCompactRev");
export const finishedCompactKey = Buffer.from("finishedCompactRev");

interface LoadTarget extends Pick<StoreOptions, "onLeasedKey"> {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly index: KeyIndex;
}

export interface Loaded {
  readonly currentRevision: number;
  readonly compactRevision: number;
  /** Revision of the last finished compaction; lower than `compactRevision` if one is unfinished. */
  readonly finishedRevision: number;
}

/**
 * Builds the index from the keys and revisions that the segments keep apart from their values.
 * @throws {BackendError | CorruptPageError} also if the history has a gap above the compact revision
 */
export async function load({ backend, clock, index, onLeasedKey }: LoadTarget): Promise<Loaded> {
  const finishedRevision = await readCompactRevision(backend, finishedCompactKey);
  const compactRevision = Math.max(finishedRevision, await readCompactRevision(backend, scheduledCompactKey));
  const slicer = new Slicer(clock);
  const collector = new RecordCollector(index, compactRevision);
  const withLeases: Segment[] = [];
  for (const segment of backend.history.segments) {
    const { leased } = collector;
    await visitHeads(segment, { slicer, visit: (head) => collector.add(head) });
    if (collector.leased > leased) withLeases.push(segment);
    if (collector.batch.isFull) await index.recordAll(collector.batch, slicer);
  }
  await index.recordAll(collector.batch, slicer);
  // Leases need a second pass, because only the complete index shows which record of a key is the newest.
  const visit = (head: StoredHead): void => {
    if (head.isTombstone || Number.isNaN(readPut(head, head)) || !head.isLeased) return;
    if (findIfNewest(index, head) === undefined) return;
    const { key, lease } = decodeKeyValue(head);
    onLeasedKey?.(key, lease);
  };
  for (const segment of onLeasedKey === undefined ? [] : withLeases) await visitHeads(segment, { slicer, visit });
  const currentRevision = Math.max(collector.lastMain, compactRevision, emptyStoreRevision);
  return { currentRevision, compactRevision, finishedRevision };
}

async function readCompactRevision(backend: Backend, key: Buffer): Promise<number> {
  const bytes = await backend.get("meta", key);
  if (bytes === undefined) return neverCompacted;
  const revision = readEtcdRevision(bytes)?.main;
  if (revision === undefined) {
    throw new CorruptPageError("not a 17-byte revision", { bucket: "meta", key });
  }
  return revision;
}

/** Checks records, in order, and collects them for the index. */
class RecordCollector {
  readonly #index: KeyIndex;
  readonly #compactRevision: number;
  /** Records collected since the index consumed the last batch. */
  readonly batch = new KeyBatch();
  lastMain = 0;
  #lastSub = 0;
  /** Number of records with a lease. */
  leased = 0;

  constructor(index: KeyIndex, compactRevision: number) {
    this.#index = index;
    this.#compactRevision = compactRevision;
  }

  /** @throws {CorruptPageError} */
  add(head: StoredHead): void {
    const reason = this.#checkOrder(head.main, head.sub) ?? (this.#read(head) ? undefined : "it is not a KeyValue");
    if (reason !== undefined) throw new CorruptPageError(reason, { bucket: "key", key: encodeEtcdRevision(head) });
    if (head.isLeased) this.leased++;
    this.#index.gather(head, this.batch);
  }

  /** Every revision above the compact revision has at least one record, and none may be missing. */
  #checkOrder(main: number, sub: number): string | undefined {
    const { lastMain } = this;
    const lastSub = this.#lastSub;
    this.lastMain = main;
    this.#lastSub = sub;
    if (main < lastMain || (main === lastMain && sub <= lastSub)) return "revisions are out of order";
    if (main === lastMain || main <= this.#compactRevision) return undefined;
    const before = Math.max(lastMain, this.#compactRevision, emptyStoreRevision);
    if (main === before + 1) return undefined;
    return `the history has a gap between revisions ${before} and ${main}`;
  }

  #read(head: StoredHead): boolean {
    head.isLeased = false;
    if (head.isTombstone) return readDeletion(head, head);
    if (!isBlank(head, head.main, this.#compactRevision)) return readPut(head, head) === head.main;
    head.keyStart = head.start;
    head.keyEnd = head.start;
    head.created = head.main;
    head.version = 1;
    return true;
  }
}
