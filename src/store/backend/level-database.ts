import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Level } from "level";
import { type Clock, type Disk, isDiskFull } from "../../platform/base/index.ts";
import { copyDatabase } from "./copy-database.ts";
import { openIterator, openSnapshot, withBriefSnapshot } from "./level-iterators.ts";
import type { LevelIterator, LevelOperation, LevelPort, LevelSnapshot, StoredBounds } from "./level-port.ts";
import { batchSliceBytesMax, operationCostBytes } from "./limits.ts";
import { flushLogs } from "./recovery/flush-logs.ts";

/** Disk space needed to open a database besides its tables: a manifest, a log. */
const openingBytes = 1 << 20;

/** `level` on Node.js is `classic-level`, but it only declares what browsers support too. */
type Database = Level<Buffer, Buffer> & { compactRange(from: Buffer, to: Buffer): Promise<void> };

export function isDatabase(level: Level<Buffer, Buffer>): level is Database {
  return "compactRange" in level;
}

interface LevelDatabaseOptions {
  readonly path: string;
  readonly disk: Disk;
  /** The options that the database was opened with. */
  readonly tuning: { readonly writeBufferSize: number };
  /** Lets a large batch yield to the event loop. Without a clock, a batch of any size is copied in one tick. */
  readonly clock?: Pick<Clock, "yield"> | undefined;
}

export class LevelDatabase implements LevelPort {
  readonly #database: Database;
  readonly #options: LevelDatabaseOptions;
  /** Set while the database is being reopened: readers wait for it. */
  #reopening: PromiseWithResolvers<void> | undefined;
  #recovering: Promise<boolean> | undefined;
  #openIterators = 0;
  #opening = {};
  #onLastIteratorClosed: (() => void) | undefined;

  /** Takes ownership of an open database. */
  constructor(database: Database, options: LevelDatabaseOptions) {
    this.#database = database;
    this.#options = options;
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    if (this.#reopening !== undefined) await this.#reopening.promise;
    return this.#database.get(key, { fillCache: false });
  }

  async getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    if (this.#reopening !== undefined) await this.#reopening.promise;
    return this.#database.getMany(keys);
  }

  async batch(operations: Iterable<LevelOperation>, options: { readonly sync: boolean }): Promise<void> {
    // Another writer may be reopening the database.
    if (this.#reopening !== undefined) await this.#reopening.promise;
    const { clock } = this.#options;
    if (clock === undefined) return this.#database.batch([...operations], { sync: options.sync });
    const [first = [], ...others] = sliceOperations(operations).take(2);
    return others.length === 0
      ? this.#database.batch(first, { sync: options.sync })
      : this.#largeBatch(operations, { ...options, clock });
  }

  /** Builds a batch in slices. LevelDB writes on its own thread, but copying the data for it blocks the event loop. */
  async #largeBatch(
    operations: Iterable<LevelOperation>,
    options: { readonly sync: boolean; readonly clock: Pick<Clock, "yield"> },
  ): Promise<void> {
    const opening = this.#opening;
    const batch = this.#database.batch();
    for (const slice of sliceOperations(operations)) {
      for (const operation of slice) {
        if (operation.type === "put") batch.put(operation.key, operation.value);
        else batch.del(operation.key);
      }
      await options.clock.yield();
      // Reopening the database discards the unfinished batch, so start again.
      if (this.#reopening !== undefined || this.#opening !== opening) {
        return this.batch(operations, options);
      }
    }
    await batch.write({ sync: options.sync });
  }

  async last(bounds: StoredBounds): Promise<readonly [Buffer, Buffer] | undefined> {
    if (this.#reopening !== undefined) await this.#reopening.promise;
    const options = { ...bounds, reverse: true, limit: 1, fillCache: false };
    const iterator = withBriefSnapshot(this.#database, (snapshot) => this.#database.iterator({ ...options, snapshot }));
    return (await iterator.all())[0];
  }

  /**
   * Nothing is written while the database is reopened, so an iteration that starts late still sees the right
   * key-values.
   */
  iterate(bounds: StoredBounds): LevelIterator {
    const open = () => openIterator(this.#database, bounds);
    const waiting = this.#reopening?.promise;
    if (waiting === undefined) return this.#trackIterator(open());
    const late = waiting.then(() => this.#trackIterator(open()));
    return { nextv: async (count) => (await late).nextv(count), close: async () => (await late).close() };
  }

  snapshot(ranges: readonly StoredBounds[]): LevelSnapshot {
    const snapshot = openSnapshot(this.#database, ranges);
    return {
      iterate: (bounds) => this.#interruptibleIterator(snapshot.iterate(bounds)),
      close: () => snapshot.close(),
    };
  }

  /**
   * A remote client may stop reading a snapshot, so reopening does not wait for its iterators. Closing the database
   * closes them, and every read fails once reopening has begun.
   */
  #interruptibleIterator(iterator: LevelIterator): LevelIterator {
    return {
      nextv: async (count) => {
        if (this.#reopening !== undefined) throw new Error("the database is being reopened");
        return iterator.nextv(count);
      },
      close: () => iterator.close(),
    };
  }

  #trackIterator(iterator: LevelIterator): LevelIterator {
    this.#openIterators++;
    return {
      nextv: (count) => iterator.nextv(count),
      close: () => iterator.close().finally(() => this.#iteratorClosed()),
    };
  }

  async clear(bounds: StoredBounds): Promise<void> {
    if (this.#reopening !== undefined) await this.#reopening.promise;
    return withBriefSnapshot(this.#database, (snapshot) => this.#database.clear({ ...bounds, snapshot }));
  }

  async compact({ gte, lt }: StoredBounds): Promise<void> {
    if (this.#reopening !== undefined) await this.#reopening.promise;
    await this.#database.compactRange(gte, lt);
  }

  diskBytes(): Promise<number> {
    return directoryBytes(this.#options.path);
  }

  /**
   * Reopens the database, because LevelDB cannot continue after a failed write: its log may end in a partial record,
   * and background errors persist. Reopening converts the log's complete records to tables, which needs disk space.
   */
  recover(bytes: number): Promise<boolean> {
    this.#recovering ??= this.#recover(bytes).finally(() => {
      this.#recovering = undefined;
    });
    return this.#recovering;
  }

  async #recover(bytes: number): Promise<boolean> {
    const { path, tuning, disk } = this.#options;
    if ((await disk.freeBytes(path)) < bytes + 2 * tuning.writeBufferSize + openingBytes) return false;
    return this.#reopen().then(
      () => true,
      (error: unknown) => (isDiskFull(error) ? false : Promise.reject(error)),
    );
  }

  async tryReopen(): Promise<boolean> {
    if (this.#openIterators > 0) return false;
    await this.#reopen();
    return true;
  }

  /** While the disk is full, readers keep waiting. */
  async #reopen(): Promise<void> {
    const { path, tuning, disk } = this.#options;
    this.#reopening ??= Promise.withResolvers<void>();
    let isStillFull = false;
    try {
      await this.#waitForIterators();
      await this.#database.close();
      this.#opening = {};
      await flushLogs(disk, path);
      await this.#database.open({ ...tuning, createIfMissing: false });
    } catch (error) {
      isStillFull = isDiskFull(error);
      throw error;
    } finally {
      if (!isStillFull) {
        this.#reopening.resolve();
        this.#reopening = undefined;
      }
    }
  }

  copyTo(path: string): Promise<void> {
    return copyDatabase(this.#options.path, path);
  }

  async close(): Promise<void> {
    this.#reopening?.resolve();
    await this.#database.close();
  }

  #iteratorClosed(): void {
    this.#openIterators--;
    if (this.#openIterators === 0) this.#onLastIteratorClosed?.();
  }

  async #waitForIterators(): Promise<void> {
    if (this.#openIterators === 0) return;
    await new Promise<void>((resolve) => {
      this.#onLastIteratorClosed = resolve;
    });
    this.#onLastIteratorClosed = undefined;
  }
}

async function directoryBytes(path: string): Promise<number> {
  const names = await readdir(path);
  // LevelDB removes files as it merges them: a missing one counts as 0.
  const sizes = await Promise.all(
    names.map((name) =>
      stat(join(path, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Splits the operations into slices that are small enough to copy in one event loop tick. */
function* sliceOperations(operations: Iterable<LevelOperation>): Generator<LevelOperation[]> {
  let slice: LevelOperation[] = [];
  let bytes = 0;
  for (const operation of operations) {
    slice.push(operation);
    const valueBytes = operation.type === "put" ? operation.value.length : 0;
    bytes += operationCostBytes + operation.key.length + valueBytes;
    if (bytes < batchSliceBytesMax) continue;
    yield slice;
    slice = [];
    bytes = 0;
  }
  if (slice.length > 0) yield slice;
}
