import { MemoryLevel } from "memory-level";
import type { LevelIterator, LevelOperation, LevelPort, LevelSnapshot, StoredBounds } from "../level-port.ts";

/** The read operations of a simulated database. */
export class LevelReads implements Pick<LevelPort, "get" | "getMany" | "last" | "iterate" | "snapshot" | "close"> {
  readonly #database: MemoryLevel<Buffer, Buffer>;

  private constructor(database: MemoryLevel<Buffer, Buffer>) {
    this.#database = database;
  }

  static async open(pairs: ReadonlyMap<string, Buffer>): Promise<LevelReads> {
    const encodings = { keyEncoding: "buffer", valueEncoding: "buffer" };
    const database = new MemoryLevel<Buffer, Buffer>(encodings);
    await database.open();
    const reads = new LevelReads(database);
    await reads.apply([...pairs].map(([name, value]) => ({ type: "put", key: Buffer.from(name, "latin1"), value })));
    return reads;
  }

  apply(operations: readonly LevelOperation[]): Promise<void> {
    return this.#database.batch([...operations]);
  }

  async all(): Promise<Map<string, Buffer>> {
    const all = await this.#database.iterator().all();
    return new Map(all.map(([key, value]) => [key.toString("latin1"), value]));
  }

  keys(bounds: StoredBounds): Promise<Buffer[]> {
    return this.#database.keys(bounds).all();
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return this.#database.get(key);
  }

  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.#database.getMany(keys);
  }

  async last(bounds: StoredBounds): Promise<readonly [Buffer, Buffer] | undefined> {
    return (await this.#database.iterator({ ...bounds, reverse: true, limit: 1 }).all())[0];
  }

  iterate(bounds: StoredBounds): LevelIterator {
    return withCopies(this.#database.iterator(bounds));
  }

  snapshot(): LevelSnapshot {
    const snapshot = this.#database.snapshot();
    return {
      iterate: (bounds) => withCopies(this.#database.iterator({ ...bounds, snapshot })),
      close: () => snapshot.close(),
    };
  }

  close(): Promise<void> {
    return this.#database.close();
  }
}

/** Copies, as LevelDB does; without it the database would hand out its own buffers. */
function withCopies(iterator: LevelIterator): LevelIterator {
  return {
    nextv: async (count) => (await iterator.nextv(count)).map(([key, value]) => [key, Buffer.from(value)] as const),
    close: () => iterator.close(),
  };
}
