// The files of one simulated LevelDB: the same operations on the disk in the same order, with the same syncs, and with
// the same ones missing (db/db_impl.cc, db/version_set.cc, util/env_posix.cc of version 1.20):
//
//   a log is closed without a sync when the next one begins; a synced batch syncs only the current log
//   a new database's CURRENT is made durable, the manifest that it names is not
//   the directory is synced only before a manifest is: not when CURRENT is renamed, nor for a new log
//
// LOCK and LOG are left out, and all tables are merged at once.
import { assert, type DiskFile } from "../../../platform/base/index.ts";
import type { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import type { LevelOperation } from "../level-port.ts";
import { encodeRecord } from "../recovery/log-records.ts";
import { readTable } from "../recovery/table.ts";
import { readLog } from "./level-log.ts";
import {
  currentName,
  logName,
  manifestName,
  type NumberedKind,
  parseName,
  tableName,
  tempName,
} from "./level-names.ts";
import {
  decodeBatch,
  decodeVersionEdit,
  encodeBatch,
  encodeVersionEdit,
  type TableFile,
  type VersionEdit,
} from "./level-records.ts";
import {
  applyOperations,
  type Changes,
  decodeTable,
  describeTable,
  encodeTable,
  merge,
  pairsIn,
} from "./level-tables.ts";

export interface SimulatedLevelOptions {
  readonly disk: MemoryDisk;
  /** Size of a memory table: the batch that finds it larger begins a new log. LevelDB's minimum is 64 KiB. */
  readonly writeBufferBytes: number;
  /** See `LevelEngine`. @default writeBufferBytes */
  readonly rotationBytes?: number;
  /** LevelDB's background thread starts its work when it resolves. @default at once */
  readonly backgroundTurn?: () => Promise<void>;
  /** The error of the next batch, if it is to fail. */
  readonly takeFailure?: () => Error | undefined;
}

export const comparator = "leveldb.BytewiseComparator";
const batchBytesMin = 12;
/** Number of level-0 tables that starts a merge, and number at which writers wait for it. */
const mergedTablesMin = 4;
const tablesMax = 12;
/** Bytes LevelDB counts for an operation besides key and value. */
const operationBytes = 16;

class MemoryTable {
  readonly changes: Changes = new Map();
  bytes = 0;
  /** That of the last operation. */
  sequence = 0;

  apply(operations: readonly LevelOperation[], firstSequence: number): void {
    this.sequence = firstSequence + operations.length - 1;
    applyOperations(this.changes, operations);
    for (const operation of operations) {
      const valueBytes = operation.type === "put" ? operation.value.length : 0;
      this.bytes += operationBytes + operation.key.length + valueBytes;
    }
  }
}

interface Table extends TableFile {
  readonly changes: Changes;
  /** No operation in the table is later, and none in a newer table or in a live log is as early. */
  readonly sequence: number;
}

interface Appended {
  readonly file: DiskFile;
  bytes: number;
}

export class LevelFiles {
  readonly #options: SimulatedLevelOptions;
  readonly #path: string;
  #tables: readonly Table[] = [];
  #nextFile = 2;
  #lastSequence = 0;
  #manifestNumber = 0;
  #manifest: Appended | undefined;
  /** Earlier logs are in tables. */
  #firstLog = 0;
  #lastLog = 0;
  #log: Appended | undefined;
  #memory = new MemoryTable();
  /** Full, and being written to a table. */
  #full: MemoryTable | undefined;
  #isMergeWanted = false;
  #background: Promise<void> | undefined;
  #tail: Promise<void> = Promise.resolve();
  /** Nothing is written from then on. */
  #failure: { readonly error: unknown } | undefined;
  #isClosing = false;

  private constructor(options: SimulatedLevelOptions, path: string) {
    this.#options = options;
    this.#path = path;
  }

  /** DB::Open. @throws {Error} if there is no database and none may be created, or LevelDB cannot use its files */
  static async open(
    options: SimulatedLevelOptions,
    path: string,
    { create }: { readonly create: boolean },
  ): Promise<LevelFiles> {
    const files = new LevelFiles(options, path);
    const { disk } = options;
    if (create) await disk.makeDirectory(path);
    if (!(await disk.exists(`${path}/${currentName}`))) {
      if (!create) throw new Error(`${path} does not exist (create_if_missing is false)`);
      await files.#makeDatabase();
    }
    try {
      await files.#recover();
    } catch (error) {
      await files.#closeHandles();
      // What is not an error of the disk is one of the files' content.
      const failure = error as NodeJS.ErrnoException;
      if (failure.errno === undefined || failure.code === "ENOENT")
        throw Object.assign(failure, { code: "LEVEL_CORRUPTION" });
      throw error;
    }
    files.#schedule();
    return files;
  }

  get pairs(): Map<string, Buffer> {
    const memory = [this.#full, this.#memory].flatMap((table) => table?.changes ?? []);
    return pairsIn(merge([...inOrder(this.#tables).map(({ changes }) => changes), ...memory]));
  }

  get bytes(): number {
    const tables = this.#tables.reduce((sum, { bytes }) => sum + bytes, 0);
    return tables + (this.#log?.bytes ?? 0) + (this.#manifest?.bytes ?? 0);
  }

  /** DBImpl::Write. */
  write(operations: readonly LevelOperation[], { sync }: { readonly sync: boolean }): Promise<void> {
    return this.#enqueue(async () => {
      await this.#makeRoom(this.#memory.bytes > this.#options.writeBufferBytes);
      const sequence = this.#lastSequence + 1;
      this.#lastSequence += operations.length;
      const log = this.#log!;
      const bytes = encodeRecord(encodeBatch({ sequence, operations }), log.bytes);
      try {
        const failure = this.#options.takeFailure?.();
        if (failure !== undefined) throw failure;
        await log.file.write(bytes, log.bytes);
        log.bytes += bytes.length;
        if (sync) await log.file.sync();
      } catch (error) {
        this.#failure ??= { error };
        throw error;
      }
      this.#memory.apply(operations, sequence);
    });
  }

  /** DBImpl::CompactRange, for the whole range. */
  compact(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#makeRoom(true);
      this.#isMergeWanted = true;
      while (this.#isMergeWanted) await this.#backgroundStep();
    });
  }

  /** Work in progress is abandoned, and nothing is synced. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#tail;
    await this.#background;
    await this.#closeHandles();
  }

  async #closeHandles(): Promise<void> {
    const open = [this.#log, this.#manifest];
    this.#log = undefined;
    this.#manifest = undefined;
    for (const appended of open) await appended?.file.close();
  }

  #enqueue(job: () => Promise<void>): Promise<void> {
    const result = this.#tail.then(() => {
      this.#assertUsable();
      return job();
    });
    this.#tail = result.catch(() => undefined);
    return result;
  }

  #assertUsable(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#isClosing) throw new Error("the database is closed");
  }

  /** DBImpl::MakeRoomForWrite. */
  async #makeRoom(isFull: boolean): Promise<void> {
    if (!isFull) return;
    while (this.#full !== undefined || countOfLevel0(this.#tables) >= tablesMax) {
      await this.#backgroundStep();
    }
    const number = this.#nextFile++;
    const file = await this.#openNew(logName(number));
    await this.#log?.file.close();
    this.#log = { file, bytes: 0 };
    this.#lastLog = number;
    this.#full = this.#memory;
    this.#memory = new MemoryTable();
    this.#schedule();
  }

  async #backgroundStep(): Promise<void> {
    this.#schedule();
    await this.#background;
    this.#assertUsable();
  }

  #schedule(): void {
    const isMergeDue = this.#isMergeWanted || countOfLevel0(this.#tables) >= mergedTablesMin;
    const hasWork = this.#full !== undefined || isMergeDue;
    if (!hasWork || this.#background !== undefined || this.#isClosing || this.#failure) return;
    this.#background = this.#work()
      .catch((error: unknown) => {
        this.#failure ??= { error };
      })
      .finally(() => {
        this.#background = undefined;
        this.#schedule();
      });
  }

  async #work(): Promise<void> {
    await this.#options.backgroundTurn?.();
    if (this.#isClosing) return;
    if (this.#full !== undefined) await this.#flush(this.#full);
    else await this.#merge();
  }

  /** DBImpl::CompactMemTable. */
  async #flush(full: MemoryTable): Promise<void> {
    const log = this.#lastLog;
    const added = await this.#writeTable(full, 0);
    if (this.#isClosing) return;
    await this.#apply({ previousLog: 0, log, added });
    this.#full = undefined;
    await this.#removeObsolete();
  }

  /** DBImpl::DoCompactionWork; no snapshot needs overwritten key-values, as reads are served elsewhere. */
  async #merge(): Promise<void> {
    const merged = inOrder(this.#tables);
    const pairs = pairsIn(merge(merged.map(({ changes }) => changes)));
    const sequence = Math.max(0, ...merged.map((table) => table.sequence));
    const added = await this.#writeTable({ changes: pairs, sequence }, 1);
    if (this.#isClosing) return;
    await this.#apply({ deleted: merged, added });
    await this.#removeObsolete();
    this.#isMergeWanted = false;
  }

  /** BuildTable: no table if there are no key-values. */
  async #writeTable({ changes, sequence }: Pick<Table, "changes" | "sequence">, level: number): Promise<Table[]> {
    if (changes.size === 0) return [];
    const number = this.#nextFile++;
    const bytes = encodeTable(changes, sequence);
    await this.#writeNew(tableName(number), bytes);
    const file = { level, number, bytes: bytes.length };
    return [{ ...describeTable(file, { changes, sequence }), changes, sequence }];
  }

  /** VersionSet::LogAndApply. */
  async #apply(change: Omit<VersionEdit, "added"> & { readonly added: readonly Table[] }) {
    const { log = this.#firstLog, deleted = [], added } = change;
    const numbers = { log, nextFile: this.#nextFile, lastSequence: this.#lastSequence };
    const isFirst = this.#manifest === undefined;
    if (this.#manifest === undefined) {
      this.#manifest = { file: await this.#openNew(manifestName(this.#manifestNumber)), bytes: 0 };
      await append(this.#manifest, { comparator, added: this.#tables });
    }
    const { file } = this.#manifest;
    await append(this.#manifest, { ...change, previousLog: 0, ...numbers });
    await this.#options.disk.syncDirectory(this.#path);
    await file.sync();
    if (isFirst) await this.#setCurrent(this.#manifestNumber);
    const gone = new Set(deleted.map(({ number }) => number));
    this.#tables = [...this.#tables.filter(({ number }) => !gone.has(number)), ...added];
    this.#firstLog = log;
  }

  /** SetCurrentFile. */
  async #setCurrent(number: number): Promise<void> {
    const passing = tempName(number);
    await this.#writeNew(passing, Buffer.from(`${manifestName(number)}\n`));
    await this.#options.disk.rename(`${this.#path}/${passing}`, `${this.#path}/${currentName}`);
  }

  /** DBImpl::NewDB. */
  async #makeDatabase(): Promise<void> {
    const file = await this.#openNew(manifestName(1));
    const manifest = { file, bytes: 0 };
    await append(manifest, { comparator, log: 0, nextFile: 2, lastSequence: 0 });
    await file.close();
    await this.#setCurrent(1);
  }

  /** DBImpl::Recover, and the rest of DB::Open. */
  async #recover(): Promise<void> {
    const { disk } = this.#options;
    await this.#readManifest();
    const names = (await disk.readDirectory(this.#path)).flatMap(({ name }) => parseName(name) ?? []);
    const numbers = new Set(names.map(({ number }) => number));
    const missing = this.#tables.filter(({ number }) => !numbers.has(number));
    if (missing.length > 0) throw new Error(`${missing.length} missing files; e.g. ${missing[0]!.number}`);
    const logs = names.filter(({ kind, number }) => kind === "log" && number >= this.#firstLog);
    const added: Table[] = [];
    for (const { number } of logs.sort((a, b) => a.number - b.number)) {
      added.push(...(await this.#replay(number)));
      this.#nextFile = Math.max(this.#nextFile, number + 1);
    }
    this.#lastLog = this.#nextFile++;
    this.#log = { file: await this.#openNew(logName(this.#lastLog)), bytes: 0 };
    await this.#apply({ log: this.#lastLog, added });
    await this.#removeObsolete();
  }

  /** VersionSet::Recover. */
  async #readManifest(): Promise<void> {
    const { disk } = this.#options;
    const current = (await disk.readFile(`${this.#path}/${currentName}`)).toString("latin1");
    if (!current.endsWith("\n")) throw new Error("CURRENT file does not end with newline");
    const manifest = readLog(await disk.readFile(`${this.#path}/${current.slice(0, -1)}`));
    if (manifest.isDamaged) throw new Error("the manifest is damaged");
    let last: VersionEdit = {};
    const files = new Map<number, TableFile>();
    for (const payload of manifest.payloads) {
      const edit = decodeVersionEdit(payload);
      last = { ...last, ...edit };
      for (const { number } of edit.deleted ?? []) files.delete(number);
      for (const file of edit.added ?? []) files.set(file.number, file);
    }
    const { log, nextFile, lastSequence } = last;
    if ((last.comparator ?? comparator) !== comparator) throw new Error("the comparator is another one");
    if (nextFile === undefined || log === undefined || lastSequence === undefined) {
      throw new Error("no meta-nextfile, meta-lognumber or last-sequence-number entry in descriptor");
    }
    this.#manifestNumber = nextFile;
    this.#nextFile = nextFile + 1;
    this.#lastSequence = lastSequence;
    this.#firstLog = log;
    const tables: Table[] = [];
    for (const file of files.values()) {
      const path = `${this.#path}/${tableName(file.number)}`;
      // A missing table is reported by its number.
      const isThere = await disk.exists(path);
      const bytes = isThere ? await disk.readFile(path) : encodeTable(new Map(), 0);
      const sequence = [...readTable(bytes).versions].reduce((last, version) => Math.max(last, version.sequence), 0);
      tables.push({ ...file, changes: decodeTable(bytes), sequence });
    }
    this.#tables = tables;
  }

  /** DBImpl::RecoverLogFile: skips damaged records, but not what follows them. */
  async #replay(number: number): Promise<Table[]> {
    const { disk, writeBufferBytes } = this.#options;
    const tables: Table[] = [];
    let memory = new MemoryTable();
    const { payloads } = readLog(await disk.readFile(`${this.#path}/${logName(number)}`));
    for (const payload of payloads) {
      if (payload.length < batchBytesMin) continue;
      const { sequence, operations } = decodeBatch(payload);
      memory.apply(operations, sequence);
      this.#lastSequence = Math.max(this.#lastSequence, sequence + operations.length - 1);
      if (memory.bytes <= writeBufferBytes) continue;
      tables.push(...(await this.#writeTable(memory, 0)));
      memory = new MemoryTable();
    }
    tables.push(...(await this.#writeTable(memory, 0)));
    return tables;
  }

  /** DBImpl::DeleteObsoleteFiles. */
  async #removeObsolete(): Promise<void> {
    const { disk } = this.#options;
    const live = new Set(this.#tables.map(({ number }) => number));
    const isNeeded: Record<NumberedKind, (number: number) => boolean> = {
      manifest: (number) => number >= this.#manifestNumber,
      log: (number) => number >= this.#firstLog,
      table: (number) => live.has(number),
      passing: () => false,
    };
    for (const { name } of await disk.readDirectory(this.#path)) {
      const parsed = parseName(name);
      if (parsed === undefined || isNeeded[parsed.kind](parsed.number)) continue;
      await disk.remove(`${this.#path}/${name}`);
    }
  }

  /** Writes, syncs and closes the file; its name is not durable. */
  async #writeNew(name: string, bytes: Buffer): Promise<void> {
    const file = await this.#openNew(name);
    try {
      await file.write(bytes, 0);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  /** An empty file, replacing any earlier one of that name. */
  async #openNew(name: string): Promise<DiskFile> {
    const { disk } = this.#options;
    const path = `${this.#path}/${name}`;
    if (!(await disk.exists(path))) return disk.open(path, "create");
    const file = await disk.open(path, "existing");
    await file.truncate(0);
    return file;
  }
}

async function append(log: Appended, edit: VersionEdit): Promise<void> {
  const bytes = encodeRecord(encodeVersionEdit(edit), log.bytes);
  await log.file.write(bytes, log.bytes);
  log.bytes += bytes.length;
}

/** Older ones first. */
function inOrder(tables: readonly Table[]): Table[] {
  assert(
    tables.every(({ level }) => level <= 1),
    "there are two levels",
  );
  return [...tables].sort((a, b) => b.level - a.level || a.number - b.number);
}

function countOfLevel0(tables: readonly Table[]): number {
  return tables.filter(({ level }) => level === 0).length;
}
