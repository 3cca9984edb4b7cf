import type { Clock, Disk, Logger } from "../../../platform/base/index.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import type { Backend } from "../backend.ts";
import { openBackend } from "../open-backend.ts";
import { MemoryCommits, memoryEngine } from "./memory-level.ts";

interface MemoryHome {
  /** For everything but the commits of LevelDB. @default `files` */
  readonly disk?: Disk;
  /** @default "/store" */
  readonly dir?: string;
  readonly segmentBytes?: number;
  readonly logger?: Pick<Logger, "warn">;
  /** If set, the backend waits when the disk is full. */
  readonly clock?: Clock;
  /** Every write waits for it: simulates a slow disk, or one that never responds if it never resolves. */
  readonly beforeWrite?: () => Promise<void>;
}

/** What closed backends leave behind. After a crash, commits without `sync` may be lost, newest first. */
export interface MemoryStores {
  /** The default disk, which never crashes. */
  readonly files: MemoryDisk;
  /** Opens the existing content. Only one backend at a time. */
  open(home?: MemoryHome): Promise<Backend>;
  /** Commits since the last synced one: how many a crash may lose. */
  readonly unsyncedCommits: number;
  /**
   * Loses the newest `lostCommits` (at most `unsyncedCommits`) and everything not committed. Close the backend first if
   * its garbage collection may be running: that commits nothing, and ends its writes.
   */
  crash(lostCommits: number): void;
  /** The next write fails with this error. */
  failNextWrite(error: Error): void;
  /** Changes a stored key-value directly. `storedKey` includes the bucket byte. */
  tamper(change: (pairs: Map<string, Buffer>) => void): void;
}

const defaultDir = "/store";

export function createMemoryDisk(): MemoryStores {
  const commits = new MemoryCommits();
  const ownDisk = new MemoryDisk();
  let failure: Error | undefined;
  const takeFailure = (): Error | undefined => {
    const taken = failure;
    failure = undefined;
    return taken;
  };
  return {
    files: ownDisk,
    open: ({ disk = ownDisk, dir = defaultDir, clock, beforeWrite = async () => undefined, ...options } = {}) =>
      openBackend({ ...options, dir, disk, engine: memoryEngine({ disk, commits, beforeWrite, takeFailure }), clock }),
    get unsyncedCommits() {
      return commits.unsynced;
    },
    crash: (lostCommits) => commits.lose(lostCommits),
    failNextWrite: (error) => {
      failure = error;
    },
    tamper: (change) => commits.tamper(defaultDir, change),
  };
}

/** A backend whose content is lost when it is closed. */
export function createMemoryBackend(): Promise<Backend> {
  return createMemoryDisk().open();
}
