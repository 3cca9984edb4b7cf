// Databases of an idealized LevelDB: a crash loses a suffix of its commits, and nothing else. For unit tests of the
// code above it; `simulated-level.ts` behaves like LevelDB. In the file system a database has a manifest and, if it is
// a copy, the tables that it began with; its commits are kept in memory.
import type { Disk } from "../../../platform/base/index.ts";
import { removeDatabaseFiles } from "../database-files.ts";
import type { LevelEngine, LevelOperation, LevelPort } from "../level-port.ts";
import { encodeRecord } from "../recovery/log-records.ts";
import { comparator } from "./level-files.ts";
import { readLog } from "./level-log.ts";
import { currentName, manifestName, tableName, tempName } from "./level-names.ts";
import { LevelReads } from "./level-reads.ts";
import { decodeVersionEdit, encodeVersionEdit } from "./level-records.ts";
import { type Changes, decodeTable, describeTable, encodeTable, merge, pairsIn } from "./level-tables.ts";

type Pairs = Map<string, Buffer>;

/** How writes behave. */
interface Medium {
  /** Every write waits for it. */
  beforeWrite(): Promise<void>;
  /** The next write fails with it. */
  takeFailure(): Error | undefined;
}

interface Commit {
  readonly path: string;
  readonly operations: readonly LevelOperation[];
}

interface Table {
  readonly number: number;
  readonly changes: Changes;
}

/** The commits of all databases of one machine. */
export class MemoryCommits {
  readonly #synced = new Map<string, LevelOperation[]>();
  #unsynced: Commit[] = [];

  get unsynced(): number {
    return this.#unsynced.length;
  }

  record({ path, operations }: Commit, sync: boolean): void {
    this.#unsynced.push({ path, operations });
    if (!sync) return;
    const kept = this.#synced.get(path) ?? [];
    for (const commit of this.#unsynced) {
      if (commit.path === path) for (const one of commit.operations) kept.push(one);
    }
    this.#synced.set(path, kept);
    this.#unsynced = this.#unsynced.filter((commit) => commit.path !== path);
  }

  lose(newest: number): void {
    this.#unsynced.splice(Math.max(0, this.#unsynced.length - newest));
  }

  forget(path: string): void {
    this.#synced.delete(path);
    this.#unsynced = this.#unsynced.filter((commit) => commit.path !== path);
  }

  /** Changes stored data, durably. */
  tamper(path: string, change: (pairs: Pairs) => void): void {
    const pairs: Pairs = new Map();
    this.applyTo(pairs, path);
    change(pairs);
    this.forget(path);
    const operations = [...pairs].map(([name, value]) => {
      return { type: "put" as const, key: Buffer.from(name, "latin1"), value };
    });
    this.record({ path, operations }, true);
  }

  applyTo(pairs: Pairs, path: string): void {
    const synced = this.#synced.get(path) ?? [];
    const unsynced = this.#unsynced.filter((commit) => commit.path === path);
    for (const operation of [...synced, ...unsynced.flatMap(({ operations }) => operations)]) {
      const name = operation.key.toString("latin1");
      if (operation.type === "put") pairs.set(name, operation.value);
      else pairs.delete(name);
    }
  }
}

interface Parts extends Medium {
  readonly disk: Disk;
  readonly commits: MemoryCommits;
}

export function memoryEngine(parts: Parts): LevelEngine {
  const { disk, commits } = parts;
  return {
    async open(path, { create }) {
      if (!(await disk.exists(`${path}/${currentName}`))) {
        if (!create) throw new Error(`${path} does not exist`);
        commits.forget(path);
        await writeManifest(disk, path, []);
      }
      const pairs = await readTables(disk, path);
      commits.applyTo(pairs, path);
      return openPort(path, pairs, parts);
    },
    async remove(path) {
      commits.forget(path);
      await removeDatabaseFiles(disk, path);
    },
  };
}

async function openPort(path: string, pairs: Pairs, parts: Parts): Promise<LevelPort> {
  const { disk, commits, beforeWrite, takeFailure } = parts;
  const reads = await LevelReads.open(pairs);
  const write = async (operations: readonly LevelOperation[], sync: boolean): Promise<void> => {
    await reads.apply(operations);
    commits.record({ path, operations }, sync);
  };
  return {
    get: (key) => reads.get(key),
    getMany: (keys) => reads.getMany(keys),
    batch: async (operations, { sync }) => {
      await beforeWrite();
      const failure = takeFailure();
      if (failure !== undefined) throw failure;
      await write([...operations], sync);
    },
    last: (bounds) => reads.last(bounds),
    iterate: (bounds) => reads.iterate(bounds),
    snapshot: () => reads.snapshot(),
    clear: async (bounds) => {
      await beforeWrite();
      const keys = await reads.keys(bounds);
      if (keys.length > 0)
        await write(
          keys.map((key) => ({ type: "del" as const, key })),
          false,
        );
    },
    tryReopen: async () => true,
    recover: async () => true,
    compact: () => Promise.resolve(),
    diskBytes: () => Promise.resolve([...pairs.values()].reduce((sum, v) => sum + v.length, 0)),
    copyTo: async (to) => {
      const tables = [{ number: 1, changes: await reads.all() }];
      await writeTables(disk, to, tables);
      await writeManifest(disk, to, tables);
    },
    close: () => reads.close(),
  };
}

async function writeTables(disk: Disk, path: string, tables: readonly Table[]): Promise<void> {
  for (const { number, changes } of tables) {
    await writeFile(disk, `${path}/${tableName(number)}`, encodeTable(changes, 0));
  }
}

/** Unlike LevelDB: complete and durable, or not at all. */
async function writeManifest(disk: Disk, path: string, tables: readonly Table[]): Promise<void> {
  const added = tables.map(({ number, changes }) => {
    const file = { level: 0, number, bytes: encodeTable(changes, 0).length };
    return describeTable(file, { changes, sequence: 0 });
  });
  const nextFile = Math.max(1, ...tables.map(({ number }) => number)) + 1;
  const edit = encodeVersionEdit({ comparator, log: 0, nextFile, lastSequence: 0, added });
  const manifest = `${path}/${manifestName(1)}`;
  const unfinished = `${path}/${tempName(1)}`;
  for (const left of [manifest, unfinished]) if (await disk.exists(left)) await disk.remove(left);
  await writeFile(disk, manifest, encodeRecord(edit, 0));
  await writeFile(disk, unfinished, Buffer.from(`${manifestName(1)}\n`));
  await disk.syncDirectory(path);
  await disk.rename(unfinished, `${path}/${currentName}`);
  await disk.syncDirectory(path);
}

async function writeFile(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  const file = await disk.open(path, "create");
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

async function readTables(disk: Disk, path: string): Promise<Pairs> {
  const current = (await disk.readFile(`${path}/${currentName}`)).toString("latin1");
  const manifest = readLog(await disk.readFile(`${path}/${current.trimEnd()}`));
  const files = manifest.payloads.flatMap((payload) => decodeVersionEdit(payload).added ?? []);
  const tables: Changes[] = [];
  for (const { number } of files) {
    tables.push(decodeTable(await disk.readFile(`${path}/${tableName(number)}`)));
  }
  return pairsIn(merge(tables));
}
