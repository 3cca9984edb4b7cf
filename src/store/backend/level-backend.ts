import { assert, type Clock, type ReadOnlyDisk, SerialQueue } from "../../platform/base/index.ts";
import {
  type Backend,
  type BackendCheckpoint,
  type BackendSnapshot,
  type BackendSuccessor,
  type Bucket,
  type BucketEntry,
  type ConsistentIndex,
  type FilesSink,
  type LateValue,
  storedBuckets,
} from "./backend.ts";
import { BackendError } from "./backend-error.ts";
import { Batch, bucketBounds, LateChange, overlay, type PendingChange, storedKey } from "./batch.ts";
import { BatchWriter, type FullListeners } from "./batch-writer.ts";
import type { Checksums } from "./checksums.ts";
import { isDamage } from "./damage.ts";
import { isSegment } from "./database-files.ts";
import type { Databases, OpenDatabase } from "./databases.ts";
import type { LevelIterator, LevelPort } from "./level-port.ts";
import { LevelUpkeep } from "./level-upkeep.ts";
import { type LoadedDatabase, loadDatabase } from "./load-database.ts";
import { mergedIterator } from "./merged-iterator.ts";
import { encodePosition } from "./position.ts";
import { GarbageCollector } from "./segments/garbage-collector.ts";
import type { HistoryView } from "./segments/history-view.ts";
import type { SegmentLog } from "./segments/segment-log.ts";
import type { SharedFiles } from "./shared-files.ts";

/** All of LevelDB's files share one verdict. */
const levelPart = "LevelDB";

type State =
  | { readonly kind: "open" }
  | { readonly kind: "failed"; readonly error: BackendError }
  /** A successor has replaced this backend. */
  | { readonly kind: "superseded" }
  | { readonly kind: "closed" };

interface LevelBackendOptions {
  /** The directory with this database and others. */
  readonly databases: Databases;
  /** Times the retries on a full disk. Without a clock, a full disk fails the write like any other error. */
  readonly clock: Clock | undefined;
  /**
   * A successor shares its predecessor's listeners.
   * @default an empty set
   */
  readonly fullListeners?: FullListeners;
}

interface WriteOptions {
  readonly sync: boolean;
  /** Write something even if there are no changes. @default false */
  readonly isNeverEmpty?: boolean;
}

/**
 * A backend that keeps the history in segment files and the buckets in LevelDB, both in one directory. The open batch
 * collects changes. A commit closes that batch and writes it while the next one fills. Only one batch is written at a
 * time, so a crash loses only the latest batches.
 */
export class LevelBackend implements Backend {
  readonly history: SegmentLog;
  readonly #level: LevelPort;
  readonly #path: string;
  readonly #checksums: Checksums;
  readonly #databases: Databases;
  readonly #clock: Clock | undefined;
  readonly #hooks = new Set<() => void>();
  readonly #fullListeners: FullListeners;
  readonly #writer: BatchWriter;
  readonly #collector: GarbageCollector;
  readonly #writes = new SerialQueue();
  /**
   * Serializes the file writes of batches and spills. A spill runs during a hold, so in `#writes` it would deadlock
   * behind a commit that is waiting for the hold to end.
   */
  readonly #fileWrites = new SerialQueue();
  readonly #upkeep: LevelUpkeep;
  #state: State = { kind: "open" };
  #open = new Batch();
  /** The batch being written, and its size including the history. */
  #writing: { readonly batch: Batch; readonly bytes: number } | undefined;
  #consistentIndex: ConsistentIndex;
  /** The position in the last batch, or in the database if there was none. */
  #recordedIndex: ConsistentIndex;
  /** This is set during a hold. No batch is written until it resolves. */
  #held: PromiseWithResolvers<void> | undefined;
  /** Batches without `sync` were written since the last synced one. */
  #isUnsynced = false;
  /** Records were committed since the database was opened. */
  #hasAppended = false;
  /** The background removal of the predecessor's files, which `close` waits for. */
  #removing: Promise<void> | undefined;

  constructor(database: LoadedDatabase, { databases, clock, fullListeners = new Set() }: LevelBackendOptions) {
    const { path, level, log } = database;
    this.history = log;
    this.#level = level;
    this.#path = path;
    this.#checksums = database.checksums;
    this.#databases = databases;
    this.#clock = clock;
    this.#consistentIndex = database.consistentIndex;
    this.#recordedIndex = database.consistentIndex;
    this.#fullListeners = fullListeners;
    this.#writer = new BatchWriter(level, { clock, fullListeners, makeDurable: () => databases.makeDurable(path) });
    this.#upkeep = new LevelUpkeep({
      ...databases.options,
      path,
      level,
      assertUsable: () => this.#assertUsable(),
      writeBatch: () => this.#writes.run(() => this.#writeOpenBatch({ sync: false, isNeverEmpty: true })),
      betweenBatches: (work) => this.#fileWrites.run(work),
    });
    const commit = (): Promise<void> => this.commit({ sync: true });
    this.#collector = new GarbageCollector({ log, clock, logger: databases.options.logger, commit });
  }

  get consistentIndex(): ConsistentIndex {
    return this.#consistentIndex;
  }

  get pendingBytes(): number {
    return this.#open.bytes + this.history.appendedBytes + (this.#writing?.bytes ?? 0);
  }

  put(bucket: Bucket, key: Buffer, value: Buffer | LateValue): void {
    this.#assertUsable();
    const stored = storedKey(bucket, key);
    this.#open.set(typeof value === "function" ? new LateChange(stored, value) : { storedKey: stored, value });
  }

  delete(bucket: Bucket, key: Buffer): void {
    this.#assertUsable();
    this.#open.set({ storedKey: storedKey(bucket, key), value: undefined });
  }

  setConsistentIndex(position: ConsistentIndex): void {
    this.#assertUsable();
    this.#consistentIndex = position;
  }

  async get(bucket: Bucket, key: Buffer): Promise<Buffer | undefined> {
    let found: Buffer | undefined;
    for await (const chunk of this.entries(bucket)) found ??= chunk.find((entry) => entry.key.equals(key))?.value;
    return found;
  }

  entries(bucket: Bucket): AsyncIterable<readonly BucketEntry[]> {
    this.#assertUsable();
    const bounds = bucketBounds(bucket);
    const batches = this.#writing === undefined ? [this.#open] : [this.#writing.batch, this.#open];
    return this.#walk(
      bucket,
      this.#checksums.verifier()(bucket, this.#level.iterate(bounds)),
      overlay(batches, bounds),
    );
  }

  #walk(
    bucket: Bucket,
    iterator: LevelIterator,
    changes: readonly PendingChange[],
  ): AsyncIterable<readonly BucketEntry[]> {
    return mergedIterator(iterator, changes, (cause) => {
      // After a replacement the database is closed while readers may still use it.
      if (this.#state.kind === "superseded") return supersededError();
      if (isDamage(cause)) this.history.verdicts.add(`bucket ${bucket}`, cause as Error);
      return cause instanceof BackendError
        ? cause
        : new BackendError("read", `Cannot read bucket ${bucket}`, { cause });
    });
  }

  onBeforeCommit(hook: () => void): () => void {
    this.#hooks.add(hook);
    return () => this.#hooks.delete(hook);
  }

  onDiskFull(listener: (error: Error | undefined) => void): () => void {
    this.#fullListeners.add(listener);
    return () => this.#fullListeners.delete(listener);
  }

  hold(): () => void {
    assert(this.#held === undefined, "there is one hold at a time");
    const held = Promise.withResolvers<void>();
    this.#held = held;
    return () => {
      this.#held = undefined;
      held.resolve();
    };
  }

  async spill(): Promise<void> {
    assert(this.#held !== undefined, "records are spilled during a hold");
    this.#assertUsable();
    await this.#writeFiles(() => this.#writer.retry(this.history.takeAppends()));
  }

  commit(options: { readonly sync: boolean } = { sync: false }): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#state.kind !== "superseded") await this.#writeOpenBatch(options);
    });
  }

  snapshot(atMoment: () => void = () => undefined): Promise<BackendSnapshot> {
    return this.#withView(atMoment, async (view) => {
      const level = this.#upkeep.snapshot(storedBuckets.map(bucketBounds));
      const verify = this.#checksums.verifier();
      return {
        consistentIndex: this.#recordedIndex,
        entries: (bucket) => this.#walk(bucket, verify(bucket, level.iterate(bucketBounds(bucket))), []),
        records: () => view.records(),
        close: () => view.close().finally(() => level.close()),
      };
    });
  }

  async checkpoint(atMoment: () => void = () => undefined): Promise<BackendCheckpoint> {
    const databases = this.#databases;
    const path = await databases.makeCheckpointDirectory();
    try {
      return await this.#withView(atMoment, async (view) => {
        await this.#level.copyTo(path);
        const segments = view.asFiles();
        return {
          consistentIndex: this.#recordedIndex,
          files: [...(await databases.filesOf(path)), ...segments.files],
          open: (name) => (isSegment(name) ? segments.open(name) : databases.openFile(path, name)),
          close: () => segments.close().then(() => databases.remove(path)),
        };
      });
    } catch (error) {
      await databases.remove(path);
      throw error;
    }
  }

  /** Commits, and calls `use` with the history as of that batch, before the next. `use` owns the view on success. */
  #withView<Result>(atMoment: () => void, use: (view: HistoryView) => Promise<Result>): Promise<Result> {
    return this.#writes.run(async () => {
      let view: HistoryView | undefined;
      try {
        await this.#writeOpenBatch({ sync: false }, () => {
          view = this.history.view();
          atMoment();
        });
        return await use(view!);
      } catch (error) {
        await view?.close();
        throw error;
      }
    });
  }

  sealedSegments(): SharedFiles {
    this.#assertUsable();
    return this.history.viewSealed().asFiles();
  }

  async successor(fill?: (files: FilesSink) => Promise<void>): Promise<BackendSuccessor> {
    this.#assertUsable();
    const databases = this.#databases;
    return this.#wrapSuccessor(await (fill === undefined ? databases.create() : databases.receive(fill)));
  }

  async completeSuccessor(): Promise<BackendSuccessor | undefined> {
    this.#assertUsable();
    const database = await this.#databases.openComplete();
    return database === undefined ? undefined : this.#wrapSuccessor(database);
  }

  async #wrapSuccessor(database: OpenDatabase): Promise<BackendSuccessor> {
    const databases = this.#databases;
    const backend = await this.#openBeside(database);
    const complete = async (): Promise<void> => {
      await backend.commit({ sync: true });
      await databases.complete(database.path);
    };
    return {
      backend,
      complete,
      takeOver: async () => {
        await complete();
        await this.#writes.run(() => this.#switchToSuccessor());
        // Any remaining files are removed at the next start.
        backend.#removing = this.#remove().catch(() => undefined);
      },
      leave: () => backend.close(),
      abandon: async () => {
        await backend.close();
        await databases.remove(database.path);
      },
    };
  }

  async #openBeside(database: OpenDatabase): Promise<LevelBackend> {
    try {
      const options = { databases: this.#databases, clock: this.#clock, fullListeners: this.#fullListeners };
      return new LevelBackend(await loadDatabase(database, this.#databases), options);
    } catch (error) {
      await this.#databases.remove(database.path);
      throw error;
    }
  }

  async #switchToSuccessor(): Promise<void> {
    this.#assertUsable();
    try {
      await this.#databases.useComplete();
    } catch (cause) {
      // The switch may or may not be durable, so it is unknown which database the next start will use.
      const error = new BackendError("write", "Cannot switch to the new backend", { cause });
      this.#state = { kind: "failed", error };
      throw error;
    }
    this.#state = { kind: "superseded" };
    this.history.rejectReads(supersededError);
  }

  async #remove(): Promise<void> {
    await this.#closeFiles(supersededError);
    await this.#databases.remove(this.#path);
  }

  collectGarbage(): void {
    if (this.#state.kind === "open") this.#collector.collect();
  }

  withoutGarbageCollection<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#collector.runExclusively(work);
  }

  async defragment(): Promise<void> {
    this.#assertUsable();
    await this.commit({ sync: true });
    try {
      await this.#collector.collectAll();
    } catch (cause) {
      this.#assertUsable();
      throw cause;
    }
    await this.#upkeep.compact({ gte: Buffer.from([0]), lt: Buffer.from([0xff]) });
  }

  get damage(): Error | undefined {
    return this.history.verdicts.first;
  }

  async scrub(disk: ReadOnlyDisk): Promise<void> {
    try {
      await this.#verifyLevel(disk);
      await this.history.scrub(disk);
    } catch (error) {
      // Errors are expected once the backend is no longer open. For example, a replaced backend's files are removed.
      if (this.#state.kind === "open" && !isDamage(error)) throw error;
    }
  }

  async recheck(disk: ReadOnlyDisk): Promise<void> {
    const { history } = this;
    if (!history.verdicts.isSuspect) return;
    const checks = history.listChecks(disk).set(levelPart, () => this.#verifyLevel(disk));
    for (const bucket of storedBuckets) checks.set(`bucket ${bucket}`, () => this.#verifyBucket(bucket));
    try {
      await history.verdicts.recheck(checks);
    } catch (error) {
      if (this.#state.kind === "open") throw error;
    }
  }

  async #verifyBucket(bucket: Bucket): Promise<void> {
    for await (const _ of this.entries(bucket));
  }

  async #verifyLevel(disk: ReadOnlyDisk): Promise<void> {
    try {
      await this.#upkeep.verify(disk);
    } catch (error) {
      this.#assertUsable();
      if (isDamage(error)) this.history.verdicts.add(levelPart, error as Error);
      throw error;
    }
  }

  diskBytes(): Promise<number> {
    return this.#level.diskBytes();
  }

  async close(): Promise<void> {
    if (this.#state.kind === "closed" || this.#state.kind === "superseded") return;
    this.#state = { kind: "closed" };
    this.#held?.resolve();
    this.#writer.stop();
    await this.#closeFiles(closedError);
  }

  async #closeFiles(error: () => BackendError): Promise<void> {
    await this.#collector.stop();
    await this.#writes.run(() => Promise.resolve());
    await this.#fileWrites.run(() => Promise.resolve());
    await this.#removing;
    await this.history.close(error);
    await this.#level.close();
  }

  #assertUsable(): void {
    const state = this.#state;
    switch (state.kind) {
      case "open":
        return;
      case "failed":
        throw state.error;
      case "closed":
        throw closedError();
      case "superseded":
        throw supersededError();
    }
  }

  async #writeOpenBatch({ sync, isNeverEmpty = false }: WriteOptions, atMoment?: () => void): Promise<void> {
    // This loops because a new hold may begin between the release of the last one and this continuation.
    while (this.#held !== undefined && this.#state.kind === "open") await this.#held.promise;
    this.#assertUsable();
    for (const hook of this.#hooks) hook();
    this.#recordPosition();
    atMoment?.();
    const batch = this.#open;
    const segments = this.history.takeChanges();
    for (const { key, value } of segments.descriptors) batch.set({ storedKey: storedKey("segments", key), value });
    if (batch.size + segments.outlines.length === 0 && !isNeverEmpty && !(sync && this.#isUnsynced)) return;
    const bytes = batch.bytes + segments.bytes;
    this.#open = new Batch();
    this.#writing = { batch, bytes };
    try {
      const prepared = this.#checksums.prepare(batch, this.#level, this.#clock);
      await this.#writeFiles(async () => {
        const operations = segments.outlines.concat(await prepared);
        await this.#writer.write({ segments, operations, bytes }, sync);
        this.#upkeep.noteBatch(operations);
        this.#checksums.written();
        this.#isUnsynced = !sync;
      });
    } finally {
      this.#writing = undefined;
    }
    if (this.#upkeep.mayRotate && this.#state.kind === "open") {
      await this.#writeFiles(() => this.#writer.retry({ bytes: 0, write: () => this.#upkeep.rotate() }));
    }
    if (segments.bytes === 0 || this.#hasAppended) return;
    // The previous process may have left an unsealed segment. The first append triggers the collection that rewrites
    // it.
    this.#hasAppended = true;
    this.collectGarbage();
  }

  #writeFiles(write: () => Promise<void>): Promise<void> {
    return this.#fileWrites.run(async () => {
      // After a failed write, the content of a file is unknown.
      if (this.#state.kind === "failed") throw this.#state.error;
      try {
        await write();
      } catch (cause) {
        if (this.#state.kind === "closed") throw closedError(cause);
        const error = new BackendError("write", "Cannot write a batch to the backend", { cause });
        this.#state = { kind: "failed", error };
        throw error;
      }
    });
  }

  #recordPosition(): void {
    const position = this.#consistentIndex;
    const { index, term } = this.#recordedIndex;
    assert(position.index >= index, "the consistent index never goes back");
    if (position.index === index && position.term === term) return;
    for (const { key, value } of encodePosition(position)) this.put("meta", key, value);
    this.#recordedIndex = position;
  }
}

function closedError(cause?: unknown): BackendError {
  return new BackendError("closed", "Cannot use the backend: it is closed", { cause });
}

function supersededError(): BackendError {
  return new BackendError("superseded", "Cannot use the backend: another one has replaced it");
}
