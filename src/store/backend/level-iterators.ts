// Iterators that hold no LevelDB snapshot.
//
// While a snapshot is open, a compaction keeps several versions of a key, and may split them over two tables. LevelDB
// 1.20 can then bring back the older one (decision 0046). So no snapshot may be open while batches are written. An
// iterator does not need one: it keeps the tables and memory tables of the moment at which it was created.
import type { Level } from "level";
import { SerialQueue } from "../../platform/base/index.ts";
import type { LevelIterator, LevelSnapshot, StoredBounds } from "./level-port.ts";

type Database = Level<Buffer, Buffer>;
type Snapshot = ReturnType<Database["snapshot"]>;

interface SeekableIterator extends LevelIterator {
  seek(key: Buffer): void;
}

/** Maximum memory for the key-values that an iteration reads ahead. */
const readAheadBytesMax = 1 << 20;
const iteratorOptions = { fillCache: false, highWaterMarkBytes: readAheadBytesMax };

/**
 * The binding gives each iterator a snapshot for its lifetime, unless the caller passes one. This passes one, and
 * releases it at once. `start` must create its iterators synchronously; `clear` does so too. It must not use the
 * snapshot for `get`, which would read it after its release.
 */
export function withBriefSnapshot<Result>(database: Database, start: (snapshot: Snapshot) => Result): Result {
  const snapshot = database.snapshot();
  // `level` counts references to a snapshot during each read, and rejects reads once it is closed.
  const uncounted: Snapshot = Object.assign(Object.create(snapshot), { ref() {}, unref() {} });
  try {
    return start(uncounted);
  } finally {
    void snapshot.close();
  }
}

export function openIterator(database: Database, bounds: StoredBounds): LevelIterator {
  return withBriefSnapshot(database, (snapshot) => database.iterator({ ...bounds, ...iteratorOptions, snapshot }));
}

/** Keeps one iterator for each range until it is closed. */
export function openSnapshot(database: Database, ranges: readonly StoredBounds[]): LevelSnapshot {
  const shared = withBriefSnapshot(database, (snapshot) =>
    ranges.map((bounds) => new SharedIterator(database.iterator({ ...bounds, ...iteratorOptions, snapshot }))),
  );
  return {
    iterate: (bounds) => shared[ranges.findIndex(({ gte }) => gte.equals(bounds.gte))]!.iterate(),
    close: async () => void (await Promise.all(shared.map((iterator) => iterator.close()))),
  };
}

/** Lets any number of readers iterate over the range of one iterator, in any order. */
class SharedIterator {
  readonly #iterator: SeekableIterator;
  readonly #reads = new SerialQueue();
  /**
   * The result of the first read. A seek runs on the event loop and skips deleted keys one by one, so later readers
   * seek to the first key that exists.
   */
  #first: { readonly key: Buffer | undefined } | undefined;
  /** The reader whose position the iterator has. */
  #reader: object | undefined;

  constructor(iterator: SeekableIterator) {
    this.#iterator = iterator;
  }

  iterate(): LevelIterator {
    let nextKey: Buffer | undefined;
    const read: LevelIterator["nextv"] = async (count) => {
      const target = nextKey ?? this.#first?.key;
      if (this.#reader !== read && target !== undefined) this.#iterator.seek(target);
      this.#reader = read;
      const pairs = await this.#iterator.nextv(count);
      this.#first ??= { key: pairs[0] && Buffer.from(pairs[0][0]) };
      if (pairs.length > 0) nextKey = Buffer.concat([pairs.at(-1)![0], Buffer.of(0)]);
      return pairs;
    };
    return { nextv: (count) => this.#reads.run(() => read(count)), close: () => Promise.resolve() };
  }

  close(): Promise<void> {
    return this.#iterator.close();
  }
}
