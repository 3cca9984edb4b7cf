// The WAL, open for appending. Records are encoded as they arrive; while one write runs, everything that arrives goes
// into the next one (group commit). One durable write is one system call.
//
// What is written without a sync (a new commit index) stays in memory until a durable write repeats it: a durable write
// covers only its own bytes, and a hole before them would make them unreachable after a crash.
import {
  assert,
  type Clock,
  type Disk,
  type DiskFile,
  isDiskFull,
  type Logger,
  type ReadOnlyDisk,
} from "../../platform/base/index.ts";
import type { HardState } from "../../raft/index.ts";
import { WalError } from "./errors.ts";
import { recordTypes } from "./frame.ts";
import { pendingBytesMax, runBytesDefault, segmentBytesDefault, unsyncedBytesMax } from "./limits.ts";
import { LogWriter, type WalWrite } from "./log-writer.ts";
import { encodeSnapshotMark } from "./messages.ts";
import { RecordEncoder } from "./record-encoder.ts";
import { type AppendBatch, appendInRuns, isLong } from "./runs.ts";
import { segmentAt, segmentsFrom, type WalSegment } from "./segments.ts";
import type { SnapshotMark } from "./snapshot-mark.ts";
import { verifyWal } from "./verify-wal.ts";
import { encodeSegmentHead, type LogPosition, WriteBatch } from "./write-batch.ts";

export interface WalOptions {
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Size at which a segment is full. @default segmentBytesDefault */
  readonly segmentBytes?: number;
  /** Entry data encoded at once; more is written in runs. @default runBytesDefault */
  readonly runBytes?: number;
  /** Called for every write, for metrics. */
  readonly onWrite?: (write: WalWrite) => void;
}

type WalState =
  | { readonly kind: "open" }
  /** The disk is full. Everything durable is safe; `recover` makes the WAL writable once there is space. */
  | { readonly kind: "full"; readonly cause: unknown }
  /** A write or sync failed, and the state on disk is unknown. The WAL cannot recover from this. */
  | { readonly kind: "failed"; readonly cause: unknown }
  | { readonly kind: "closed" };

/** The state that `createWal` and `openWal` pass to the constructor. */
interface WalParts {
  readonly disk: Disk;
  readonly dir: string;
  readonly metadata: Buffer;
  /** All segments of the directory, oldest first. */
  readonly segments: readonly WalSegment[];
  /** The last segment, and where the WAL ends in it. */
  readonly file: DiskFile;
  readonly position: LogPosition;
}

/**
 * The write-ahead log makes raft's entries, hard state and snapshot marks durable. Only one write runs at a time. After
 * a failed write it rejects all appends, and only a full disk is recoverable. Get an instance from `createWal` or
 * `openWal`.
 */
export class Wal {
  readonly #parts: WalParts;
  readonly #segmentBytes: number;
  readonly #runBytes: number;
  readonly #clock: Clock;
  readonly #writer: LogWriter;
  readonly #segments: WalSegment[];
  #state: WalState = { kind: "open" };
  /** The batch that receives new records. */
  #filling: WriteBatch;
  /** Batches to write before `#filling`, oldest first; the first may be in progress. Nothing is added to these. */
  #closed: WriteBatch[] = [];
  #idleEncoder: RecordEncoder | undefined;
  #writing: Promise<void> | undefined;
  #recovering: Promise<void> | undefined;
  #isCutDue = false;

  constructor(parts: WalParts, options: WalOptions) {
    const { disk, dir, file, position } = parts;
    const { clock, logger, onWrite } = options;
    const { segmentBytes = segmentBytesDefault, runBytes = runBytesDefault } = options;
    this.#parts = parts;
    this.#segmentBytes = segmentBytes;
    this.#runBytes = runBytes;
    this.#clock = clock;
    this.#segments = [...parts.segments];
    this.#writer = new LogWriter(file, position, { disk, dir, segmentBytes, clock, logger, onWrite });
    this.#filling = new WriteBatch(new RecordEncoder(0), position);
  }

  get state(): WalState {
    return this.#state;
  }

  /** Index of the last entry passed to `append`, or of a snapshot that replaced the log. */
  get lastIndex(): number {
    return this.#filling.end.lastIndex;
  }

  /** The hard state as of the last append. */
  get hardState(): HardState {
    return this.#filling.end.hardState;
  }

  /** Segment files, oldest first. */
  get segments(): readonly WalSegment[] {
    return this.#segments;
  }

  /**
   * Appends the entries and then the hard state, and resolves once they are durable. If only the commit index changed,
   * it resolves without a sync, unless `mustSync` is set. Appends resolve in order. If the first entry's index is
   * already in the WAL, the new entries replace the old ones from that index on.
   *
   * Entries that total more than `runBytes` are written in several runs. Until such an append resolves, the caller must
   * neither change the entries nor append anything else.
   * @throws {WalError}
   */
  append(batch: AppendBatch): Promise<void> {
    if (!isLong(batch.entries, this.#runBytes)) return this.#append(batch);
    return appendInRuns(batch, {
      runBytes: this.#runBytes,
      append: (run) => this.#append(run),
      hardStateNow: () => this.hardState,
    });
  }

  #append(batch: AppendBatch): Promise<void> {
    const rejection = this.#rejection();
    if (rejection !== undefined) return Promise.reject(rejection);
    const { entries } = batch;
    const before = this.#filling.end.hardState;
    const state = batch.hardState ?? before;
    const votes = state.term !== before.term || state.vote !== before.vote;
    const moves = votes || state.commit !== before.commit;
    if (entries.length === 0 && !moves) return Promise.resolve();
    this.#makeRoom();
    const { encoder } = this.#filling;
    let lastIndex = this.#filling.end.lastIndex;
    for (const entry of entries) {
      assert(entry.index <= lastIndex + 1, "entries are appended without a gap");
      encoder.entry(entry);
      lastIndex = entry.index;
    }
    if (moves) encoder.hardState(state);
    return this.#submit({ lastIndex, hardState: state }, entries.length > 0 || votes || batch.mustSync === true);
  }

  /**
   * Records that a snapshot was saved; durable when it resolves. Call it after the snapshot file itself is durable.
   * @throws {WalError}
   */
  saveSnapshot(mark: SnapshotMark): Promise<void> {
    const rejection = this.#rejection();
    if (rejection !== undefined) return Promise.reject(rejection);
    this.#makeRoom();
    this.#filling.encoder.data(recordTypes.snapshot, encodeSnapshotMark(mark));
    const { lastIndex, hardState } = this.#filling.end;
    return this.#submit({ lastIndex: Math.max(lastIndex, mark.index), hardState }, true);
  }

  /**
   * Makes everything appended so far durable, including a new commit index.
   * @throws {WalError}
   */
  async sync(): Promise<void> {
    const rejection = this.#rejection();
    if (rejection !== undefined) throw rejection;
    if (this.#filling.isEmpty) {
      await this.#writing;
      const failure = this.#rejection();
      if (failure !== undefined) throw failure;
      return;
    }
    const { lastIndex, hardState } = this.#filling.end;
    await this.#submit({ lastIndex, hardState }, true);
  }

  /** Makes the next record begin a new segment. */
  cut(): void {
    this.#isCutDue = true;
  }

  /**
   * Verifies the durable records that a restart from the snapshot at `index` would read.
   * @throws {WalCorruptionError}
   */
  verify(disk: ReadOnlyDisk, index: number): Promise<void> {
    const { segment, offset } = this.#writer.durable;
    const segments = segmentsFrom([...this.#segments.filter(({ seq }) => seq < segment.seq), segment], index);
    return verifyWal(disk, { segments, durableOffset: offset, clock: this.#clock });
  }

  /**
   * Removes the oldest segments that hold nothing after `index`, the index of the oldest snapshot still needed. Keeps
   * the newest `keepMin` segments whatever they hold (etcd's max-wals; 0 keeps all). Returns the paths removed.
   */
  async purge(options: { readonly index: number; readonly keepMin: number }): Promise<string[]> {
    const removed: string[] = [];
    if (options.keepMin === 0) return removed;
    while (this.#segments.length > options.keepMin) {
      const [oldest, next] = this.#segments;
      if (oldest === undefined || next === undefined || next.firstIndex >= options.index) break;
      await this.#parts.disk.remove(oldest.path);
      // Each removal is synced separately, so that a crash cannot leave a gap in the sequence of segments.
      await this.#parts.disk.syncDirectory(this.#parts.dir);
      this.#segments.shift();
      removed.push(oldest.path);
    }
    return removed;
  }

  /**
   * Makes a WAL in state "full" writable again, once there is space for at least a megabyte. What was durable stays;
   * rejected entries are not in the WAL, so the caller must append them again: afterwards `lastIndex` and `hardState`
   * say where the WAL ends.
   * @throws {WalError} "no-space" if the disk is still full; "failed" if the WAL cannot be used any more.
   */
  recover(): Promise<void> {
    this.#recovering ??= this.#recover().finally(() => {
      this.#recovering = undefined;
    });
    return this.#recovering;
  }

  async #recover(): Promise<void> {
    if (this.#state.kind === "open") return;
    if (this.#state.kind !== "full") throw this.#rejection();
    await this.#writing;
    try {
      await this.#writer.recover();
    } catch (error) {
      throw this.#fail(error);
    }
    this.#closed = [];
    this.#filling = new WriteBatch(this.#takeEncoder(), this.#writer.durable);
    this.#state = { kind: "open" };
  }

  /** Writes what is pending, makes it durable and closes the files. */
  async close(): Promise<void> {
    if (this.#state.kind === "closed") return;
    await this.#recovering?.catch(() => undefined);
    try {
      if (this.#state.kind === "open") await this.sync();
    } finally {
      await this.#writing;
      this.#state = { kind: "closed" };
      await this.#writer.close();
    }
  }

  #rejection(): WalError | undefined {
    switch (this.#state.kind) {
      case "open":
        return undefined;
      case "closed":
        return new WalError("closed", "Cannot append to the WAL: it is closed");
      case "full":
        return noSpace(this.#state.cause);
      case "failed": {
        const { cause } = this.#state;
        return new WalError("failed", "Cannot append to the WAL: an earlier write failed", { cause });
      }
    }
  }

  /** Starts a new segment if the last one is full, or after `cut`. */
  #makeRoom(): void {
    const { end } = this.#filling;
    assert(this.#filling.encoder.length <= pendingBytesMax, "the caller waits for the disk");
    if (this.#isCutDue || end.offset > this.#segmentBytes / 2) this.#writer.prepareSegment();
    if (!this.#isCutDue && end.offset < this.#segmentBytes) return;
    this.#isCutDue = false;
    if (!this.#filling.isEmpty) {
      this.#filling.mustBeDurable = true;
      this.#closed.push(this.#filling);
    }
    const name = { seq: end.segment.seq + 1, firstIndex: end.lastIndex + 1 };
    const start: LogPosition = { ...end, segment: segmentAt(this.#parts.dir, name), offset: 0 };
    this.#filling = new WriteBatch(this.#takeEncoder(), start, true);
    const { metadata } = this.#parts;
    encodeSegmentHead(this.#filling.encoder, { metadata, hardState: end.hardState });
    this.#filling.extended(end);
  }

  #takeEncoder(): RecordEncoder {
    const encoder = this.#idleEncoder ?? new RecordEncoder(0);
    this.#idleEncoder = undefined;
    return encoder;
  }

  #submit(end: { readonly lastIndex: number; readonly hardState: HardState }, mustBeDurable: boolean): Promise<void> {
    const batch = this.#filling;
    batch.extended(end);
    if (mustBeDurable || batch.encoder.length > unsyncedBytesMax) batch.mustBeDurable = true;
    return new Promise((resolve, reject) => {
      batch.waiters.push({ resolve, reject });
      this.#writing ??= this.#writeAll();
    });
  }

  /** Writes batch after batch until none is left or one fails. */
  async #writeAll(): Promise<void> {
    try {
      for (let batch = this.#next(); batch !== undefined; batch = this.#next()) {
        const waiters = batch.waiters.length;
        if (batch.mustBeDurable) await this.#writeDurably(batch);
        else await this.#writer.writeUnsynced(batch);
        for (const waiter of batch.waiters.splice(0, waiters)) waiter.resolve();
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#writing = undefined;
    }
  }

  /** The next batch to write; a batch that is to be durable accepts no more records from here on. */
  #next(): WriteBatch | undefined {
    if (this.#closed.length === 0) {
      const batch = this.#filling;
      if (batch.waiters.length === 0) return undefined;
      if (!batch.mustBeDurable) return batch;
      this.#filling = new WriteBatch(this.#takeEncoder(), batch.end);
      this.#closed.push(batch);
    }
    return this.#closed[0];
  }

  async #writeDurably(batch: WriteBatch): Promise<void> {
    await this.#writer.writeDurably(batch);
    if (batch.opensSegment) this.#segments.push(batch.start.segment);
    this.#closed.shift();
    this.#idleEncoder = batch.encoder;
  }

  /** Rejects all waiters. The first failure decides the state of the WAL. */
  #fail(error: unknown): WalError {
    const full = isDiskFull(error);
    this.#state = full ? { kind: "full", cause: error } : { kind: "failed", cause: error };
    const failure = full ? noSpace(error) : new WalError("io", "Cannot write the WAL", { cause: error });
    for (const batch of [...this.#closed, this.#filling])
      for (const waiter of batch.waiters.splice(0)) waiter.reject(failure);
    return failure;
  }
}

function noSpace(cause: unknown): WalError {
  return new WalError("no-space", "Cannot write the WAL: the disk is full", { cause });
}
