import { type Clock, freeMemory, type Logger, SerialQueue, Slicer } from "../../../platform/base/index.ts";
import { chooseRewrite, garbageShare, type RewritePolicy, withSmallNeighbours } from "./choose-rewrite.ts";
import { HistoryView } from "./history-view.ts";
import { cutBlocks } from "./records.ts";
import type { Segment } from "./segment.ts";
import { type SegmentLog, segmentRecordsMax } from "./segment-log.ts";

/** A rewrite syncs after this many bytes, so that it never delays a sync of the WAL for long. */
const stepBytes = 1 << 20;
/** The pause after each step, which limits background rewrites to 50 MB/s. */
const stepPauseMs = 20;
/** With more dead bytes per live byte than this, rewrites do not pause: they would fall behind the writes. */
const urgentGarbageShare = 1;

interface CollectorDeps {
  readonly log: SegmentLog;
  /** Without a clock, rewrites run without pauses. */
  readonly clock: Clock | undefined;
  readonly logger: Pick<Logger, "warn"> | undefined;
  /** Resolves when the current list of segments is durable. */
  commit(): Promise<void>;
}

/** Returns the space of removed records to the file system, by copying the live ones of a segment to a new one. */
export class GarbageCollector {
  readonly #deps: CollectorDeps;
  readonly #queue = new SerialQueue();
  #slicer: Slicer | undefined;
  #isQueued = false;
  /** Number of callers in `runExclusively`. */
  #waiting = 0;
  #isStopped = false;

  constructor(deps: CollectorDeps) {
    this.#deps = deps;
  }

  /** Rewrites segments in the background until the garbage is within its limit. */
  collect(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    const collecting = this.#queue.run(() => {
      this.#isQueued = false;
      return this.#rewriteWhile(() => chooseRewrite(this.#deps.log.segments, this.#policy));
    });
    // A failed rewrite is only logged, because it loses no data and the next compaction triggers another attempt.
    collecting.catch((error: unknown) => {
      if (!this.#isStopped) this.#deps.logger?.warn("failed to rewrite a segment", { error: String(error) });
    });
  }

  /** Resolves when no file contains records that were removed before the call or left uncommitted by a crash. */
  collectAll(): Promise<void> {
    const { log, commit } = this.#deps;
    return this.runExclusively(async () => {
      // An unsealed file from an earlier process may end with records whose batch was never committed.
      const isLeftover = (segment: Segment): boolean => !segment.isSealed && segment !== log.active;
      const due = new Set(log.segments.filter((segment) => segment.deadRecords > 0 || isLeftover(segment)));
      await this.#rewriteWhile(() => {
        const chosen = log.segments.find((segment) => due.has(segment));
        return chosen === undefined ? [] : withSmallNeighbours(log.segments, { chosen, ...this.#policy });
      });
      // An earlier rewrite may have failed before it had removed its old files.
      await commit();
      await log.removeUnlisted();
    });
  }

  /** Runs `work` while no rewrite is running. Rewrites that are ahead of it skip their pauses to shorten the wait. */
  async runExclusively<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#waiting++;
    this.#slicer?.skipSleeps();
    try {
      return await this.#queue.run(work);
    } finally {
      this.#waiting--;
    }
  }

  /** Abandons the rewrite in progress, and resolves when it has ended. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#slicer?.skipSleeps();
    return this.#queue.run(() => Promise.resolve());
  }

  get #policy(): RewritePolicy<Segment> {
    const { active, segmentBytes } = this.#deps.log;
    return { active, segmentBytes, recordsMax: segmentRecordsMax };
  }

  async #rewriteWhile(choose: () => readonly Segment[]): Promise<void> {
    const { clock } = this.#deps;
    this.#slicer = clock === undefined ? undefined : new Slicer(clock);
    for (let segments = choose(); segments.length > 0; segments = choose()) {
      this.#throwIfStopped();
      await this.#rewrite(segments);
    }
  }

  async #rewrite(segments: readonly Segment[]): Promise<void> {
    const { log } = this.#deps;
    if (segments.some((segment) => segment === log.active)) log.endActive();
    const view = new HistoryView(segments);
    let isReplaced = false;
    try {
      const successor = segments.some(({ liveRecords }) => liveRecords > 0) ? await this.#copy(view) : undefined;
      // Carry over the removals that compaction made during the copy. Nothing may be awaited between this and the
      // replacement, or further removals would be lost.
      for (const [main, sub] of view.removedSince()) successor!.remove(successor!.directory.find(main, sub));
      isReplaced = true;
      await log.replace(segments, successor);
    } finally {
      await view.close();
      // `replace` changes the list of segments even if its observer throws, so the old files must still be removed.
      if (isReplaced) await this.#removeReplaced(segments);
    }
  }

  async #removeReplaced(segments: readonly Segment[]): Promise<void> {
    // Commit first, because otherwise a crash could restore a list of segments that names the removed files.
    await this.#deps.commit();
    for (const { file } of segments) await file.release();
    for (const { file } of segments) await file.remove();
  }

  /** Copies the view's records to a new segment, and seals and syncs it. On failure, the new file is removed. */
  async #copy(view: HistoryView): Promise<Segment> {
    const { log } = this.#deps;
    const successor = log.createSegment();
    const { file } = successor;
    const chunks: Buffer[] = [];
    const write = async (): Promise<void> => {
      await file.writeUpTo(file.byteLength);
      for (const chunk of chunks.splice(0)) freeMemory(chunk.buffer);
      this.#throwIfStopped();
    };
    try {
      for await (const chunk of joinSmall(view.records())) {
        chunks.push(chunk);
        for (const block of cutBlocks(chunk)) successor.append(block, true);
        if (file.pendingBytes < stepBytes) continue;
        await write();
        if (this.#waiting === 0 && garbageShare(log.segments) < urgentGarbageShare)
          await this.#slicer?.rest(stepPauseMs);
      }
      successor.seal();
      await write();
      return successor;
    } catch (error) {
      await file.release();
      // If the removal fails as well, the next start removes the file.
      await file.remove().catch(() => undefined);
      throw error;
    }
  }

  #throwIfStopped(): void {
    if (this.#isStopped) throw new Error("the backend is closed");
  }
}

/** Records are joined to this size before they are cut into blocks, because each chunk ends with a partial block. */
const joinedBytes = 128 << 10;

/** Joins small chunks of live records into larger ones, each with its own ArrayBuffer, and frees the inputs. */
async function* joinSmall(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  let joined = Buffer.alloc(0);
  let filled = 0;
  for await (const chunk of chunks) {
    if (filled + chunk.length > joined.length) {
      if (filled > 0) yield joined.subarray(0, filled);
      joined = Buffer.allocUnsafeSlow(Math.max(joinedBytes, chunk.length));
      filled = 0;
    }
    filled += chunk.copy(joined, filled);
    freeMemory(chunk.buffer);
  }
  if (filled > 0) yield joined.subarray(0, filled);
}
