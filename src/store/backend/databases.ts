// The databases of one member, all in its store's directory:
//
//   CURRENT, *.seg ...   the database in use, unless another one has replaced it
//   IN-USE               the number of the database in use, once the original one has been replaced
//   PREPARED             the number of a complete one that waits to take over
//   <number>/            databases: in use, complete, or being created; numbers increase
//   sent-<number>/       files being sent to another member
//
// Databases that neither pointer names were left by a crash.

import { dirname } from "node:path";
import { type Disk, type DiskFile, isDiskFull, type Logger, markerNames } from "../../platform/base/index.ts";
import type { FilesSink } from "./backend.ts";
import { BackendError } from "./backend-error.ts";
import { isContent, isDatabaseFile, isLog, removeDatabaseFiles } from "./database-files.ts";
import { inspectDatabase } from "./inspect-backend.ts";
import type { LevelEngine, LevelPort } from "./level-port.ts";
import { filesAtOnceMax } from "./limits.ts";
import type { MigrationProgress } from "./migrate.ts";
import { DatabasePointers, numberPattern } from "./pointers.ts";
import { ReceivedFiles } from "./received-files.ts";
import { repairDatabase } from "./recovery/repair-database.ts";
import { checkFormat } from "./scan-buckets.ts";
import type { SharedFile } from "./shared-files.ts";

const unfinishedSuffix = ".tmp";
const sentPrefix = "sent-";
/** Release 1.0 saved the key index in this file. */
const savedIndexName = "key-index";

/** Whether a directory entry belongs to the store. If the directory is a mount point, it has other entries too. */
export function isStoreEntry(name: string): boolean {
  const isDatabase = numberPattern.test(name.replace(sentPrefix, ""));
  return isDatabase || isDatabaseFile(name) || [markerNames.inUse, markerNames.prepared, savedIndexName].includes(name);
}

export interface DatabasesOptions {
  /** Created if it does not exist. */
  readonly dir: string;
  readonly disk: Disk;
  readonly engine: LevelEngine;
  readonly logger?: Pick<Logger, "warn"> | undefined;
  /** Size at which a segment is sealed. @default 32 MiB */
  readonly segmentBytes?: number | undefined;
  /** Free space of the file system with this path. @default unlimited */
  readonly freeBytes?: ((path: string) => Promise<number>) | undefined;
  /** Called several times a second while a database of an older format is migrated. */
  readonly onMigration?: ((progress: MigrationProgress) => void) | undefined;
}

/** An open database and its path. */
export interface OpenDatabase {
  readonly path: string;
  readonly level: LevelPort;
}

/**
 * Opens, creates and removes the databases in a store's directory. Besides the one in use there is at most one
 * successor, which takes over atomically when PREPARED is renamed to IN-USE.
 */
export class Databases {
  readonly options: DatabasesOptions;
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #engine: LevelEngine;
  readonly #logger: Pick<Logger, "warn"> | undefined;
  readonly #pointers: DatabasePointers;
  #lastNumber = 0;
  /** The path of the database that will replace the one in use, whether or not it is complete yet. */
  #successor: string | undefined;

  constructor(options: DatabasesOptions) {
    const { dir, disk, engine, logger } = options;
    this.options = options;
    this.#dir = dir;
    this.#disk = disk;
    this.#engine = engine;
    this.#logger = logger;
    this.#pointers = new DatabasePointers(disk, dir);
  }

  /** Opens the database in use; removes others left by a crash, except a complete one. */
  async openInUse(): Promise<OpenDatabase> {
    const disk = this.#disk;
    if (!(await disk.exists(this.#dir))) {
      await disk.makeDirectory(this.#dir);
      await disk.syncDirectory(dirname(this.#dir));
    }
    // A killed process may have renamed PREPARED to IN-USE without a sync. The rename must be durable before the
    // previous database is removed below.
    await disk.syncDirectory(this.#dir);
    const path = await this.#pointers.findInUse();
    await checkFormat(disk, path);
    await this.#repair(path);
    const level = await this.#engine.open(path, { create: path === this.#dir });
    try {
      await this.#pointers.repair(path);
      this.#successor = await this.#pointers.findPrepared();
      await this.#removeLeftovers([path, this.#successor]);
    } catch (error) {
      await level.close();
      throw error;
    }
    return { path, level };
  }

  /** Opens the database that PREPARED names, if there is one and it is usable. */
  async openComplete(): Promise<OpenDatabase | undefined> {
    const path = await this.#pointers.findPrepared();
    if (path === undefined) return undefined;
    const found = await inspectDatabase(this.#disk, { dir: this.#dir, path, uncached: this.#disk, isThorough: false });
    if (found.kind === "unusable") {
      this.#logger?.warn("ignoring a damaged backend that was created from a snapshot", { path, error: found.cause });
    }
    if (found.kind === "unusable" || found.kind === "newer") return undefined;
    await this.#repair(path);
    return this.#open(path, { create: false });
  }

  /** Creates an empty successor database, removing any earlier successor. */
  async create(): Promise<OpenDatabase> {
    const path = await this.#makeSuccessor();
    return this.#open(path, { create: true });
  }

  /** Like `create`, from the files that `fill` writes; they are durable when it resolves. */
  async receive(fill: (files: FilesSink) => Promise<void>): Promise<OpenDatabase> {
    const path = await this.#makeSuccessor();
    const files = new ReceivedFiles(this.#disk, path);
    try {
      await fill(files);
      await files.allDurable();
      return await this.#open(path, { create: false });
    } catch (error) {
      await files.close();
      // If the removal fails as well, the next start removes the directory.
      await this.remove(path).catch(() => undefined);
      throw error;
    }
  }

  /** Durably marks the database as complete by writing PREPARED. Its content must already be durable. */
  async complete(path: string): Promise<void> {
    const disk = this.#disk;
    await disk.syncDirectory(path);
    // The name of the database must be durable before the pointer to it can be.
    await disk.syncDirectory(this.#dir);
    await this.#pointers.prepared.write(Number(path.slice(this.#dir.length + 1)));
  }

  /** Durably switches to the complete database. */
  async useComplete(): Promise<void> {
    await this.#pointers.prepared.renameTo(this.#pointers.inUse);
    this.#successor = undefined;
  }

  /**
   * Makes everything written to an open database durable. LevelDB syncs its current log, but not the earlier ones,
   * which it turns into tables in the background; if one is gone meanwhile, it is in a table, which is durable.
   */
  async makeDurable(path: string): Promise<void> {
    const disk = this.#disk;
    for (const { name } of await disk.readDirectory(path)) {
      if (isLog(name)) await syncIfExists(disk, `${path}/${name}`);
    }
    await disk.syncDirectory(path);
  }

  /** Removes a closed database. */
  async remove(path: string): Promise<void> {
    if (path === this.#successor) {
      await this.#pointers.prepared.remove();
      this.#successor = undefined;
    }
    await this.#engine.remove(path);
    if (path !== this.#dir) await this.#disk.remove(path);
  }

  /** An empty directory for files that are to be sent. */
  async makeCheckpointDirectory(): Promise<string> {
    const path = `${this.#dir}/${sentPrefix}${++this.#lastNumber}`;
    await this.#disk.makeDirectory(path);
    return path;
  }

  /** LevelDB's files in a copy, with their current sizes. */
  async filesOf(path: string): Promise<SharedFile[]> {
    const found = await this.#disk.readDirectory(path);
    const names = found.map(({ name }) => name).filter(isContent);
    const files: SharedFile[] = [];
    for (let at = 0; at < names.length; at += filesAtOnceMax) {
      const some = names.slice(at, at + filesAtOnceMax);
      const sizes = some.map((name) => this.#disk.sizeOf(`${path}/${name}`));
      for (const [place, sizeBytes] of (await Promise.all(sizes)).entries()) {
        files.push({ name: some[place]!, sizeBytes });
      }
    }
    return files;
  }

  openFile(path: string, name: string) {
    return this.#disk.open(`${path}/${name}`, "existing");
  }

  async #makeSuccessor(): Promise<string> {
    if (this.#successor !== undefined) await this.remove(this.#successor);
    const path = `${this.#dir}/${++this.#lastNumber}`;
    this.#successor = path;
    await this.#disk.makeDirectory(path);
    return path;
  }

  async #open(path: string, options: { readonly create: boolean }): Promise<OpenDatabase> {
    try {
      return { path, level: await this.#engine.open(path, options) };
    } catch (cause) {
      const code = options.create || isDiskFull(cause) ? "open" : "corrupt";
      const reason = describeCause(cause);
      throw new BackendError(code, `Cannot open the database at ${path}: ${reason}`, { cause });
    }
  }

  async #repair(path: string): Promise<void> {
    const { droppedBytes } = await repairDatabase(this.#disk, path, { wasComplete: path !== this.#dir });
    if (droppedBytes === 0) return;
    this.#logger?.warn("a power failure left gaps in the backend; later changes will be replayed from the WAL", {
      path,
      "dropped-bytes": droppedBytes,
    });
  }

  async #removeLeftovers(kept: readonly (string | undefined)[]): Promise<void> {
    const disk = this.#disk;
    for (const { name, isDirectory } of await disk.readDirectory(this.#dir)) {
      const path = `${this.#dir}/${name}`;
      const number = name.startsWith(sentPrefix) ? name.slice(sentPrefix.length) : name;
      if (isDirectory && numberPattern.test(number)) {
        this.#lastNumber = Math.max(this.#lastNumber, Number(number));
        if (!kept.includes(path)) await this.remove(path);
      } else if (name.endsWith(unfinishedSuffix) || name === savedIndexName) {
        await disk.remove(path);
      }
    }
    if (!kept.includes(this.#dir)) await removeDatabaseFiles(disk, this.#dir);
  }
}

async function syncIfExists(disk: Disk, path: string): Promise<void> {
  let file: DiskFile;
  try {
    file = await disk.open(path, "existing");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return;
    throw error;
  }
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** LevelDB's own error is the cause of its driver's error. */
function describeCause(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
