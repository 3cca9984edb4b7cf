import { readFile, stat } from "node:fs/promises";
import type { Clock, Logger } from "../../platform/base/index.ts";
import { decodeFileText } from "../../platform/config/index.ts";
import { FileWatcher } from "../../platform/reload/index.ts";
import type { LimitsTable } from "../api/index.ts";

/** Interval at which the file is polled for changes. */
const pollIntervalMs = 1_000;
const fileBytesMax = 16 * 1024 * 1024;
/** Larger files are parsed in a worker thread. A file of this size blocks the event loop for about 5 ms. */
const mainThreadBytesMax = 32 * 1024;

interface LimitsDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface WatchedLimits {
  readonly table: LimitsTable;
  /** Calls `use` with the new limits after each change. */
  follow(use: (table: LimitsTable) => void): void;
  stop(): void;
}

/** @throws {Error} with the setting, the line, and what is allowed */
export async function readLimits(path: string): Promise<LimitsTable> {
  try {
    const { size } = await stat(path);
    if (size > fileBytesMax) {
      throw new Error(`${path} has ${size} bytes; expected at most ${fileBytesMax}`);
    }
    const bytes = await readFile(path);
    if (size > mainThreadBytesMax) {
      const { readInThread } = await import("./read-in-thread.ts");
      return await readInThread({ bytes, path });
    }
    const { readLimitsFile } = await import("./read-limits-file.ts");
    return readLimitsFile(decodeFileText(bytes), path);
  } catch (error) {
    throw new Error("Cannot use --limits-file", { cause: error });
  }
}

/** Reads the limits in the file, and reads them again when it changes. An invalid file changes nothing. */
export async function watchLimitsFile(path: string, { clock, logger }: LimitsDeps): Promise<WatchedLimits> {
  const watcher = await FileWatcher.open([path], { clock, pollIntervalMs });
  const table = await readLimits(path);
  const reload = async (use: (table: LimitsTable) => void): Promise<undefined> => {
    try {
      use(await readLimits(path));
      logger.info("reloaded the limits file", { path });
    } catch (error) {
      const { message, cause } = error as Error;
      const text = cause instanceof Error ? `${message}: ${cause.message}` : message;
      logger.error("cannot use the new limits file; the old limits stay in use", { error: text });
    }
  };
  return { table, follow: (use) => watcher.start({ onChange: () => reload(use) }), stop: () => watcher.stop() };
}
