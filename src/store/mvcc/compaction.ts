import type { Slicer } from "../../platform/base/index.ts";
import { type Backend, recordHeaderBytes, writeRecordHeader } from "../backend/index.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import type { History } from "./history.ts";
import type { KeyIndex, SweepResult } from "./key-index.ts";
import { scheduledCompactKey } from "./load.ts";
import { type OlderList, olderAt, olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import { encodeEtcdRevision } from "./revision.ts";
import type { Key } from "./store-contract.ts";

/** One step drops about this many revisions from the index. A single key may have millions. */
const stepRecords = 1_000;

interface CompactionTarget {
  readonly index: KeyIndex;
  readonly history: History;
  readonly slicer: Slicer;
  readonly batchRecords: number;
  readonly pauseMs: number;
  readonly isClosed: () => boolean;
}

interface Removed {
  readonly records: number;
  readonly bytes: number;
}

/**
 * Removes what is superseded at the revision: for each key the newest record at or below it stays, unless that is a
 * tombstone below it. (A tombstone exactly at the revision stays, as in etcd since 3.5.16: a watch from there must see
 * it.) No value is read or written: records are only marked as removed. After a crash, a later run finds the rest.
 * @returns undefined if the store was closed meanwhile
 */
export async function removeSuperseded(target: CompactionTarget, revision: number): Promise<Removed | undefined> {
  const { index, history, slicer, batchRecords, pauseMs, isClosed } = target;
  history.store();
  const removed = { records: 0, bytes: 0 };
  const dead: number[] = [];
  const examine = (id: EntryId): SweepResult => dropRevisions(index.table, id, { revision, dead });
  for (let from: Key | undefined = ""; from !== undefined;) {
    if (isClosed()) return undefined;
    const next = index.sweep(from, examine);
    // After a full step, the same leaf may have more.
    if (dead.length < 2 * stepRecords) from = next;
    // A key's records are removed oldest first. If a crash kept a put without its tombstone, the key would come back.
    for (let at = 0; at < dead.length; at += 2) {
      if (isClosed()) return undefined;
      removed.bytes += history.remove(dead[at]!, dead[at + 1]!);
      if (++removed.records % batchRecords === 0) await slicer.rest(pauseMs);
    }
    dead.length = 0;
    if (slicer.isDue) await slicer.pause();
  }
  return removed;
}

interface Dropping {
  readonly revision: number;
  /** Receives the main and the sub revision of each superseded record. */
  readonly dead: number[];
}

/** Drops the entry's superseded revisions from the index, oldest first, until the step is full. */
function dropRevisions(table: EntryTable, id: EntryId, { revision, dead }: Dropping): SweepResult {
  const older = table.older(id);
  const mod = table.mod(id);
  if (older !== undefined) {
    const end = mod <= revision ? older.length : findKept(older, revision);
    let place = 0;
    for (; place < end && dead.length < 2 * stepRecords; place += 2) {
      const { main, sub } = olderRevision(older, place);
      dead.push(main, sub);
    }
    const hasMore = place < older.length;
    table.dropOlder(id, place);
    if (hasMore || mod > revision) return "stale";
  }
  if (table.version(id) > 0) return "settled";
  if (mod >= revision) return "stale";
  dead.push(mod, table.sub(id));
  return "gone";
}

/** The place of the first earlier revision that a compaction keeps, for a key that was written after `revision`. */
function findKept(older: OlderList, revision: number): number {
  const newest = olderAt(older, revision);
  if (newest < 0) return 0;
  return olderIsTombstone(older, newest) && older.at(newest)! < revision ? newest + 2 : newest;
}

/**
 * Makes `revision`, which must exceed all others, the current and the compact revision of a closed store. The next
 * `openStore` treats it as a compaction that is scheduled but unfinished. This writes the same empty record as upstream
 * etcd, so that both compute the same hash (see `isBlank`).
 */
export function bumpRevision(backend: Pick<Backend, "put" | "history">, revision: number): void {
  const place = { main: revision, sub: 0 };
  const record = Buffer.alloc(recordHeaderBytes);
  writeRecordHeader(record, 0, { ...place, isTombstone: false, length: 0 });
  backend.history.appendBlocks(record);
  backend.put("meta", scheduledCompactKey, encodeEtcdRevision(place));
}

/** A compaction that was requested but not run yet. */
export interface CompactionJob {
  readonly revision: number;
  /** The previous compact revision. */
  readonly previous: number;
  /**
   * Whether the previous compaction had finished when this one was requested. Only then is a hash computed, because the
   * job sees every record since that compaction and so gets a hash that other members can compare.
   */
  readonly isWhole: boolean;
}

/**
 * Maximum number of queued jobs. Beyond it, the last job is extended, since a later compaction includes an earlier one.
 */
export const compactionJobsMax = 8;

export class CompactionQueue {
  readonly #jobs: CompactionJob[] = [];
  #compactRevision: number;

  /** If `compactRevision` is above `finishedRevision`, a restart interrupted a compaction, and it is queued again. */
  constructor(compactRevision: number, finishedRevision: number) {
    this.#compactRevision = compactRevision;
    if (compactRevision > finishedRevision) {
      this.#jobs.push({ revision: compactRevision, previous: finishedRevision, isWhole: false });
    }
  }

  /** The revision of the latest requested compaction, or -1 if the store was never compacted. */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  get isEmpty(): boolean {
    return this.#jobs.length === 0;
  }

  add(revision: number): void {
    const previous = this.#compactRevision;
    this.#compactRevision = revision;
    const isWhole = this.isEmpty;
    const last = this.#jobs.length === compactionJobsMax ? this.#jobs.pop() : undefined;
    this.#jobs.push({ revision, previous: last?.previous ?? previous, isWhole });
  }

  /** The oldest job; it stays in the queue until `done`. */
  get first(): CompactionJob | undefined {
    return this.#jobs[0];
  }

  done(): void {
    this.#jobs.shift();
  }
}
