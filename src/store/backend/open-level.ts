import { Level } from "level";
import { assert, type Clock, type Disk, type Logger } from "../../platform/base/index.ts";
import type { Backend } from "./backend.ts";
import { BackendError } from "./backend-error.ts";
import { removeDatabaseFiles } from "./database-files.ts";
import type { DatabasesOptions } from "./databases.ts";
import { isDatabase, LevelDatabase } from "./level-database.ts";
import type { LevelEngine } from "./level-port.ts";
import { openBackend } from "./open-backend.ts";
import { flushLogs } from "./recovery/flush-logs.ts";
import { listBoundaryKeys, rewriteSplitKeys } from "./recovery/split-keys.ts";
import { verifyOpenDatabase, verifyTables } from "./recovery/verify-tables.ts";

interface LevelOptions extends Pick<DatabasesOptions, "segmentBytes" | "onMigration"> {
  /** Created with mode 0700 if it does not exist. */
  readonly path: string;
  /**
   * Accesses the files that LevelDB does not manage: segments, received files, and the IN-USE and PREPARED pointers.
   */
  readonly disk: Disk;
  /**
   * Size of LevelDB's memory table and of its log file. Two may be in memory at a time, and every start replays one.
   * @default 2 MiB
   */
  readonly writeBufferBytes?: number;
  /**
   * For waiting until a full disk has free space again, and for writing large batches in slices. Without it a full disk
   * fails the backend like any other failed write.
   */
  readonly clock?: Clock;
  /** Receives a warning when the database is repaired. */
  readonly logger?: Pick<Logger, "warn">;
}

/** LevelDB maps open tables into memory, where they count towards the RSS. It keeps at least 64 open. */
const tableFileBytes = 1 << 20;
const openTablesMax = 64;
const blockCacheBytes = 2 << 20;

/** @throws {BackendError} "open" if the directory is locked, unreadable or not a database. */
export async function openLevelBackend(options: LevelOptions): Promise<Backend> {
  const { path, clock } = options;
  try {
    return await openBackend({
      ...options,
      dir: path,
      engine: levelEngine(options),
      clock,
      freeBytes: (dir) => options.disk.freeBytes(dir),
    });
  } catch (cause) {
    if (cause instanceof BackendError) throw cause;
    throw new BackendError("open", `Cannot open the backend at ${path}`, { cause });
  }
}

export function levelEngine(options: LevelOptions): LevelEngine {
  const encodings = { keyEncoding: "buffer", valueEncoding: "buffer" };
  const tuning = {
    writeBufferSize: options.writeBufferBytes ?? 2 << 20,
    cacheSize: blockCacheBytes,
    maxFileSize: tableFileBytes,
    maxOpenFiles: openTablesMax,
  };
  return {
    async open(path, { create }) {
      await rejectLocked(path);
      await verifyTables(options.disk, path);
      await flushLogs(options.disk, path);
      const boundaryKeys = await listBoundaryKeys(options.disk, path);
      const database = new Level<Buffer, Buffer>(path, encodings);
      assert(isDatabase(database), "level on Node.js is LevelDB");
      await database.open({ ...tuning, createIfMissing: create });
      const level = new LevelDatabase(database, { path, tuning, disk: options.disk, clock: options.clock });
      await rewriteSplitKeys(level, boundaryKeys).catch(async (error: unknown) => {
        await level.close();
        throw error;
      });
      return level;
    },
    rotationBytes: tuning.writeBufferSize,
    verify: verifyOpenDatabase,
    remove: (path) => removeDatabaseFiles(options.disk, path),
  };
}

/** With these options, LevelDB takes its lock and then fails without reading any data. */
async function rejectLocked(path: string): Promise<void> {
  await new Level(path).open({ createIfMissing: false, errorIfExists: true }).catch((error: Error) => {
    if ((error.cause as NodeJS.ErrnoException | undefined)?.code === "LEVEL_LOCKED") throw error;
  });
}
