import {
  type Disk,
  isMissingFile,
  isUnreadable,
  type ReadOnlyDisk,
  type ReadOnlyFile,
  sleep,
} from "../../../platform/base/index.ts";
import { WalCorruptionError } from "../../../store/wal/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { describeDamage } from "./data-fault.ts";
import { firstCheckMsMax, scrubBytesPerInterval } from "./limits.ts";
import type { Repair } from "./repair.ts";

export interface ScrubberDeps {
  readonly repair: Repair;
  readonly log: Pick<OpenedLog, "wal" | "files">;
  readonly state: LiveState;
  readonly snapshots: Pick<SnapshotManager, "takeOwn">;
  /** Commits and applies an entry without effect. */
  writeEntry(): Promise<unknown>;
}

/** The state of a check that repeats. */
export type Schedule = { readonly kind: "checking" | "stopped" } | { readonly kind: "waiting"; readonly dueMs: number };

/** Reads the files that the next start would need, again and again, and verifies their checksums. */
export class Scrubber {
  readonly #deps: ScrubberDeps;
  readonly #disk: ReadOnlyDisk;
  #logDamage: string | undefined;
  #state: Schedule;

  constructor(deps: ScrubberDeps) {
    const { disk, clock, checkIntervalMs } = deps.repair.deps;
    this.#deps = deps;
    this.#disk = uncachedDisk(disk, async (bytes) => {
      await sleep(clock, (bytes * checkIntervalMs) / scrubBytesPerInterval);
      if (this.#isStopped) throw new Error("the member has stopped");
    });
    const dueMs = clock.monotonicMs() + Math.min(checkIntervalMs, firstCheckMsMax);
    this.#state = checkIntervalMs > 0 ? { kind: "waiting", dueMs } : { kind: "stopped" };
  }

  get #isStopped(): boolean {
    return this.#state.kind === "stopped";
  }

  /** What is wrong with the WAL or its snapshot. The backend records its own damage. */
  get logDamage(): string | undefined {
    return this.#logDamage;
  }

  tick(): void {
    if (this.#state.kind === "waiting" && this.#deps.repair.deps.clock.monotonicMs() >= this.#state.dueMs)
      void this.#scrub();
  }

  stop(): void {
    this.#state = { kind: "stopped" };
  }

  /** Reads again what was found damaged, and withdraws the verdict if it is intact now. */
  async recheck(): Promise<void> {
    const { repair, state } = this.#deps;
    if (this.#logDamage !== undefined) this.#logDamage = await this.#findLogDamage();
    await state.backend.recheck(uncachedDisk(repair.deps.disk));
  }

  /**
   * Repairs the WAL of a running member. It starts a new segment, which begins with the term and the vote, and takes a
   * snapshot within that segment, so that the next start does not need the damaged files. All of this state comes from
   * memory, so nothing is lost, and no file is overwritten.
   * @throws {Error} if the next start would still need a damaged file
   */
  async renewLog(): Promise<void> {
    const { repair, log, snapshots, writeEntry } = this.#deps;
    // This write fails without a quorum. It comes first so that failing attempts do not each leave a new segment.
    await writeEntry();
    log.wal.cut();
    await writeEntry();
    await snapshots.takeOwn(writeEntry);
    const remaining = await this.#findLogDamage();
    if (remaining !== undefined) throw new Error(remaining);
    const cause = this.#logDamage!;
    this.#logDamage = undefined;
    await repair.count(cause);
  }

  async #scrub(): Promise<void> {
    const { repair, state } = this.#deps;
    const { clock, logger, checkIntervalMs } = repair.deps;
    this.#state = { kind: "checking" };
    try {
      this.#logDamage ??= await this.#findLogDamage();
      await state.backend.scrub(this.#disk);
      state.metrics.etcd_server_data_checks_total.labels("scrub").inc();
    } catch (error) {
      if (!this.#isStopped) logger.warn("could not verify all files", { error: String(error) });
    }
    if (!this.#isStopped) this.#state = { kind: "waiting", dueMs: clock.monotonicMs() + checkIntervalMs };
  }

  async #findLogDamage(): Promise<string | undefined> {
    const { wal, files } = this.#deps.log;
    const index = await files.newestIndex();
    try {
      await files.verifyNewest(this.#disk);
      await wal.verify(this.#disk, index ?? 0);
      return undefined;
    } catch (error) {
      if (error instanceof WalCorruptionError) return error.message;
      if (!isUnreadable(error) && !isMissingFile(error)) throw error;
      // A newer snapshot may have purged the file.
      return index === (await files.newestIndex()) ? describeDamage(error) : undefined;
    }
  }
}

/**
 * A view of the disk that bypasses the kernel's page cache, which would hide damage on the medium until the next boot.
 * @param pace - Awaited after each read, to limit the rate.
 */
export function uncachedDisk(disk: Disk, pace?: (bytes: number) => Promise<void>): ReadOnlyDisk {
  const open = async (path: string): Promise<ReadOnlyFile> => {
    const file = await disk.open(path, "uncached");
    const read = async (into: Buffer, position: number): Promise<number> => {
      const count = await file.read(into, position);
      await pace?.(count);
      return count;
    };
    return { read, size: () => file.size(), close: () => file.close() };
  };
  return {
    open,
    readDirectory: (path) => disk.readDirectory(path),
    async readFile(path) {
      const file = await open(path);
      try {
        const bytes = Buffer.allocUnsafeSlow(await file.size());
        return bytes.subarray(0, await file.read(bytes, 0));
      } finally {
        await file.close();
      }
    },
  };
}
