import type { Slicer } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import { type History, RevisionMarks } from "./history.ts";
import type { KeyIndex, SweepResult } from "./key-index.ts";
import { scheduledCompactKey } from "./load.ts";
import { olderAt, olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import {
  Page,
  pageBytesMax,
  pageKey,
  pageKeyOf,
  recordEnd,
  recordHeaderBytes,
  recordMain,
  recordPayloadStart,
  recordSub,
  writeRecordHeader,
} from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import { encodeEtcdRevision, type Revision } from "./revision.ts";
import type { Key } from "./store-contract.ts";

/** Maximum number of adjacent pages rewritten together. */
const groupPagesMax = 8;
/** A page below this size is rewritten together with its neighbour, so that nearly empty pages do not pile up. */
const smallPageBytes = 16 << 10;

interface CompactionTarget {
  readonly index: KeyIndex;
  readonly history: History;
  readonly cache: PageCache;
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
 * it.) A crash in between leaves dead records in some pages, which a later run finds again. Returns undefined when
 * closed.
 */
export async function removeSuperseded(target: CompactionTarget, revision: number): Promise<Removed | undefined> {
  const { history } = target;
  if (history.isInTail(revision)) history.seal();
  const dead = await dropFromIndex(target, revision);
  if (dead === undefined) return undefined;
  const removed = { records: 0, bytes: 0 };
  let examined = 0;
  for (let place = 0; place < history.pages.length; ) {
    if (target.isClosed()) return undefined;
    const group = groupAt(history.pages, place, dead);
    if (group.length === 0) {
      if (history.pages[place]!.firstMain > revision) break;
      place++;
      continue;
    }
    const result = await rewrite(target, { place, group, dead });
    removed.records += result.removedRecords;
    removed.bytes += result.removedBytes;
    place += result.pages.length;
    examined += result.removedRecords + result.keptRecords;
    if (examined < target.batchRecords) continue;
    examined = 0;
    await target.slicer.rest(target.pauseMs);
  }
  return removed;
}

/** Adjacent pages from `place` on that are worth rewriting together; empty if the first needs no rewriting. */
function groupAt(pages: readonly Page[], place: number, dead: RevisionMarks): Page[] {
  const group: Page[] = [];
  for (let at = place; at < pages.length && group.length < groupPagesMax; at++) {
    const page = pages[at]!;
    if (!page.isStored || !(dead.has(page) || page.byteLength < smallPageBytes)) break;
    group.push(page);
  }
  return group.some((page) => dead.has(page)) ? group : [];
}

async function rewrite(
  { index, history, cache, slicer }: CompactionTarget,
  { place, group, dead }: { place: number; group: readonly Page[]; dead: RevisionMarks },
): Promise<ReturnType<typeof repack>> {
  const lease = await cache.load(group);
  if (slicer.isDue) await slicer.pause();
  // A page with other pins is about to be read; one pin is our own. Nothing may be awaited between this check and the
  // replacement, because a reader can pin a page during any pause.
  while (group.some((page) => page.pins > 1)) await slicer.pause();
  const repacked = repack(
    group.map((page) => ({ page, dead: dead.of(page) })),
    { index, history },
  );
  lease.release();
  history.replace(place, group.length, repacked.pages);
  return repacked;
}

async function dropFromIndex(
  { index, history, slicer, isClosed }: CompactionTarget,
  revision: number,
): Promise<RevisionMarks | undefined> {
  const dead = new RevisionMarks(history);
  const examine = (id: EntryId): SweepResult => dropRevisions(index.table, id, { revision, dead });
  for (let from: Key | undefined = ""; from !== undefined; ) {
    if (isClosed()) return undefined;
    from = index.sweep(from, examine);
    if (slicer.isDue) await slicer.pause();
  }
  return dead;
}

interface Dropping {
  readonly revision: number;
  readonly dead: RevisionMarks;
}

/** Marks the entry's superseded revisions as dead and drops them from the index. */
function dropRevisions(table: EntryTable, id: EntryId, { revision, dead }: Dropping): SweepResult {
  const older = table.older(id);
  const mod = table.mod(id);
  if (mod <= revision) {
    if (older !== undefined) {
      markOlder(older, older.length, dead);
      table.setOlder(id, undefined);
    }
    if (table.version(id) > 0) return "settled";
    if (mod === revision) return "stale";
    dead.add(mod, table.sub(id));
    return "gone";
  }
  if (older === undefined) return table.version(id) > 0 ? "settled" : "stale";
  const newest = olderAt(older, revision);
  if (newest < 0) return "stale";
  const isGone = olderIsTombstone(older, newest) && older[newest]! < revision;
  const length = isGone ? newest + 2 : newest;
  markOlder(older, length, dead);
  table.setOlder(id, length === older.length ? undefined : older.slice(length));
  return "stale";
}

/** Marks the revisions in the first `length` numbers of `older`. */
function markOlder(older: readonly number[], length: number, dead: RevisionMarks): void {
  for (let place = 0; place < length; place += 2) {
    const { main, sub } = olderRevision(older, place);
    dead.add(main, sub);
  }
}

/**
 * Makes `revision`, which is above all others, the newest and the compact revision of a closed store: the next
 * `openStore` starts there, as if everything up to it had been compacted and only the removal were left to do. Writes
 * what upstream etcd writes, so that both have the same hash; see `isBlank`.
 */
export function bumpRevision(backend: Pick<Backend, "put">, revision: number): void {
  const place = { main: revision, sub: 0 };
  const page = Buffer.alloc(recordHeaderBytes);
  writeRecordHeader(page, 0, { ...place, isTombstone: false, length: 0 });
  backend.put("key", pageKey(place), page);
  backend.put("meta", scheduledCompactKey, encodeEtcdRevision(place));
}

interface Source {
  readonly page: Page;
  /** Revisions to leave out, in order. */
  readonly dead: readonly Revision[];
}

interface RepackTarget {
  readonly index: KeyIndex;
  readonly history: History;
}

interface Repacked {
  readonly pages: readonly Page[];
  readonly removedRecords: number;
  readonly removedBytes: number;
  readonly keptRecords: number;
}

interface Survivor {
  readonly page: Page;
  readonly offset: number;
  readonly end: number;
}

/**
 * Writes the surviving records of these adjacent pages to as few new pages as possible, and points the index to them.
 * The sources keep their bytes, so that their readers can continue.
 */
function repack(sources: readonly Source[], target: RepackTarget): Repacked {
  const survivors: Survivor[] = [];
  let total = 0;
  for (const source of sources) total += collectSurvivors(source, survivors);
  const pages: Page[] = [];
  let keptBytes = 0;
  for (let from = 0; from < survivors.length; ) {
    let bytes = 0;
    let to = from;
    while (to < survivors.length) {
      const length = survivors[to]!.end - survivors[to]!.offset;
      if (to > from && bytes + length > pageBytesMax) break;
      bytes += length;
      to++;
    }
    pages.push(fill(survivors.slice(from, to), bytes, target));
    keptBytes += bytes;
    from = to;
  }
  const sourceBytes = sources.reduce((sum, { page }) => sum + page.byteLength, 0);
  return {
    pages,
    removedRecords: total - survivors.length,
    removedBytes: sourceBytes - keptBytes,
    keptRecords: survivors.length,
  };
}

/** Copies the page's surviving records and returns how many records it has. */
function collectSurvivors({ page, dead }: Source, survivors: Survivor[]): number {
  const bytes = page.bytes!;
  let records = 0;
  let next = 0;
  for (let offset = 0; offset < page.byteLength; records++) {
    const end = recordEnd(bytes, offset);
    const nextDead = dead[next];
    const isDead =
      nextDead !== undefined &&
      nextDead.main === recordMain(bytes, offset) &&
      nextDead.sub === recordSub(bytes, offset);
    if (isDead) next++;
    else survivors.push({ page, offset, end });
    offset = end;
  }
  return records;
}

function fill(survivors: readonly Survivor[], byteLength: number, { index, history }: RepackTarget): Page {
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  const head = survivors[0]!;
  const first = { main: recordMain(head.page.bytes!, head.offset), sub: recordSub(head.page.bytes!, head.offset) };
  const page = new Page(first, bytes, { byteLength, isStored: true });
  history.register(page);
  let at = 0;
  for (const { page: source, offset, end } of survivors) {
    source.bytes!.copy(bytes, at, offset, end);
    const payload = { bytes, start: recordPayloadStart(at), end: at + end - offset };
    const id = index.findPayload(payload);
    const isNewest = id !== undefined && index.table.isAt(id, recordMain(bytes, at), recordSub(bytes, at));
    if (isNewest) index.table.move(id, page, at);
    at += end - offset;
  }
  return page;
}

/** A compaction that was requested but not run yet. */
export interface CompactionJob {
  readonly revision: number;
  /** The previous compact revision. */
  readonly previous: number;
  /**
   * The previous compaction had finished when this one was requested. So this one sees every record since, and its
   * hash can be compared with other members'.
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

  /** After a restart in the middle of a compaction, its revision is above the finished one. */
  constructor(compactRevision: number, finishedRevision: number) {
    this.#compactRevision = compactRevision;
    if (compactRevision > finishedRevision) {
      this.#jobs.push({ revision: compactRevision, previous: finishedRevision, isWhole: false });
    }
  }

  /** -1 when never compacted. */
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

/** Less removed data than this is not worth reclaiming. */
const reclaimBytesMin = 16 << 20;
/** Pages whose range on disk is compacted at a time: at most 16 MiB, so that writes can interleave. */
const reclaimPages = 256;

interface ReclaimTarget {
  readonly backend: Backend;
  readonly history: History;
  readonly isClosed: () => boolean;
}

/**
 * Returns the space of removed records to the file system. LevelDB by itself would never merge the table that holds a
 * removed page with the table that holds its deletion. Runs once the removed bytes reach the live bytes, so each byte
 * is rewritten at most once more, and the disk holds about twice the live data.
 */
export class SpaceReclaimer {
  readonly #target: ReclaimTarget;
  #removedBytes = 0;
  #isRunning = false;

  constructor(target: ReclaimTarget) {
    this.#target = target;
  }

  /** Reports removed bytes of records. Any reclaiming runs in the background. */
  removed(bytes: number): void {
    this.#removedBytes += bytes;
    const isDue = this.#removedBytes >= Math.max(reclaimBytesMin, this.#target.history.bytes);
    if (!isDue || this.#isRunning) return;
    this.#removedBytes = 0;
    this.#isRunning = true;
    const done = (): void => {
      this.#isRunning = false;
    };
    // The next commit reports a failing disk.
    this.#run().then(done, done);
  }

  async #run(): Promise<void> {
    const { backend, history, isClosed } = this.#target;
    await backend.commit();
    const starts: Buffer[] = [];
    for (let place = 0; place < history.pages.length; place += reclaimPages) {
      starts.push(pageKeyOf(history.pages[place]!));
    }
    // The first and last range also cover what was removed before the first page and after the last.
    starts[0] = Buffer.alloc(0);
    for (const [at, from] of starts.entries()) {
      if (isClosed()) return;
      const to = starts[at + 1];
      await backend.reclaim("key", to === undefined ? { from } : { from, to });
    }
  }
}
