import { assert, isDiskFull } from "../../../platform/base/index.ts";
import { removeDatabaseFiles } from "../database-files.ts";
import type { LevelEngine, LevelOperation, LevelPort, StoredBounds } from "../level-port.ts";
import { flushLogs } from "../recovery/flush-logs.ts";
import { verifyOpenDatabase, verifyTables } from "../recovery/verify-tables.ts";
import { LevelFiles, type SimulatedLevelOptions } from "./level-files.ts";
import { currentName, parseName } from "./level-names.ts";
import { LevelReads } from "./level-reads.ts";

/** What opening needs besides its tables: see `LevelDatabase`. */
const openingBytes = 1 << 20;

/**
 * Databases with LevelDB's files, on a disk that crashes: after a power failure it has the files that LevelDB would
 * find.
 */
export function simulatedEngine(options: SimulatedLevelOptions): LevelEngine {
  return {
    async open(path, { create }) {
      if (await options.disk.exists(path)) {
        await verifyTables(options.disk, path);
        await flushLogs(options.disk, path);
      }
      const files = await LevelFiles.open(options, path, { create });
      return new SimulatedLevel(files, { options, path, reads: await LevelReads.open(files.pairs) });
    },
    rotationBytes: options.rotationBytes ?? options.writeBufferBytes,
    verify: verifyOpenDatabase,
    remove: (path) => removeDatabaseFiles(options.disk, path),
  };
}

interface Parts {
  readonly options: SimulatedLevelOptions;
  readonly path: string;
  readonly reads: LevelReads;
}

class SimulatedLevel implements LevelPort {
  readonly #parts: Parts;
  #files: LevelFiles;
  readonly #snapshots = new Set<object>();

  constructor(files: LevelFiles, parts: Parts) {
    this.#files = files;
    this.#parts = parts;
  }

  get(key: Buffer) {
    return this.#parts.reads.get(key);
  }

  getMany(keys: Buffer[]) {
    return this.#parts.reads.getMany(keys);
  }

  last(bounds: StoredBounds) {
    return this.#parts.reads.last(bounds);
  }

  iterate(bounds: StoredBounds) {
    return this.#parts.reads.iterate(bounds);
  }

  snapshot() {
    const snapshot = this.#parts.reads.snapshot();
    this.#snapshots.add(snapshot);
    return { ...snapshot, close: () => snapshot.close().finally(() => this.#snapshots.delete(snapshot)) };
  }

  async batch(given: Iterable<LevelOperation>, options: { readonly sync: boolean }) {
    const operations = [...given];
    // `level` does not pass an empty batch on to LevelDB, and nothing is synced.
    if (operations.length === 0) return;
    await this.#files.write(operations, options);
    await this.#parts.reads.apply(operations);
  }

  async clear(bounds: StoredBounds): Promise<void> {
    const keys = await this.#parts.reads.keys(bounds);
    const operations = keys.map((key) => ({ type: "del" as const, key }));
    await this.batch(operations, { sync: false });
  }

  compact(): Promise<void> {
    return this.#files.compact();
  }

  async diskBytes(): Promise<number> {
    return this.#files.bytes;
  }

  async recover(bytes: number): Promise<boolean> {
    const { options } = this.#parts;
    const neededBytes = bytes + 2 * options.writeBufferBytes + openingBytes;
    if ((await options.disk.freeBytes()) < neededBytes) return false;
    return this.#reopen().catch((error: unknown) => (isDiskFull(error) ? false : Promise.reject(error)));
  }

  tryReopen(): Promise<boolean> {
    assert(this.#snapshots.size === 0, "a rotation interrupts no snapshot");
    return this.#reopen();
  }

  async #reopen(): Promise<true> {
    const { options, path } = this.#parts;
    await this.#files.close();
    await flushLogs(options.disk, path);
    this.#files = await LevelFiles.open(options, path, { create: false });
    return true;
  }

  /** In the same order as `copyDatabase`. */
  async copyTo(to: string): Promise<void> {
    const { options, path } = this.#parts;
    const { disk } = options;
    const linked = await this.#linkTables(to, new Set());
    const names = (await disk.readDirectory(path)).map(({ name }) => name);
    const isOf = (kind: string) => (name: string) => parseName(name)?.kind === kind;
    for (const name of names.filter(isOf("log"))) await this.#copy(name, to);
    for (const name of names.filter(isOf("manifest"))) await this.#copy(name, to);
    await this.#copy(currentName, to);
    await this.#linkTables(to, linked);
  }

  async #linkTables(to: string, linked: Set<string>): Promise<Set<string>> {
    const { options, path } = this.#parts;
    for (const { name } of await options.disk.readDirectory(path)) {
      if (parseName(name)?.kind !== "table" || linked.has(name)) continue;
      await options.disk.link(`${path}/${name}`, `${to}/${name}`).catch(ignoreMissing);
      linked.add(name);
    }
    return linked;
  }

  async #copy(name: string, to: string): Promise<void> {
    const { options, path } = this.#parts;
    const bytes = await options.disk.readFile(`${path}/${name}`).catch(ignoreMissing);
    if (bytes === undefined) return;
    const file = await options.disk.open(`${to}/${name}`, "create");
    try {
      await file.write(bytes, 0);
    } finally {
      await file.close();
    }
  }

  async close(): Promise<void> {
    await this.#files.close();
    await this.#parts.reads.close();
  }
}

/** Ignores a file that background work has removed. */
function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
