// Keeps the files of an open LevelDB intact and small.
import { assert, errorMessage, type ReadOnlyDisk, SerialQueue } from "../../platform/base/index.ts";
import { rootKey } from "./checksums.ts";
import { isLog, isManifest } from "./database-files.ts";
import type { DatabasesOptions, OpenDatabase } from "./databases.ts";
import type { LevelOperation, LevelSnapshot, StoredBounds } from "./level-port.ts";
import { renewCurrent } from "./recovery/repair-database.ts";
import { DamagedFileError } from "./recovery/verify-tables.ts";

/** No table has keys in this range, so compacting it only converts the log. */
const noKeys: StoredBounds = { gte: Buffer.from([0xfe]), lt: Buffer.from([0xff]) };

interface UpkeepDeps extends OpenDatabase, Pick<DatabasesOptions, "disk" | "engine" | "logger"> {
  /** @throws {BackendError} unless the backend is open */
  assertUsable(): void;
  /** Writes a batch, even if there are no changes. */
  writeBatch(): Promise<void>;
  /** Runs `work` while no batch is being written. */
  betweenBatches(work: () => Promise<void>): Promise<void>;
}

export class LevelUpkeep {
  readonly #deps: UpkeepDeps;
  readonly #compactions = new SerialQueue();
  /** The open snapshots and running compactions, which a rotation would interrupt. */
  readonly #users = new Set<object>();
  /** Written since the files were last measured. */
  #writtenBytes = 0;
  /** The size of the manifest and LOG after the last rotation, or when damage last prevented one. */
  #rotatedBytes = 0;

  constructor(deps: UpkeepDeps) {
    this.#deps = deps;
  }

  snapshot(ranges: readonly StoredBounds[]): LevelSnapshot {
    const snapshot = this.#deps.level.snapshot(ranges);
    this.#users.add(snapshot);
    return {
      iterate: (bounds) => snapshot.iterate(bounds),
      close: () => snapshot.close().finally(() => this.#users.delete(snapshot)),
    };
  }

  compact(bounds: StoredBounds): Promise<void> {
    return this.#compactions.run(async () => {
      this.#users.add(bounds);
      try {
        // LevelDB begins a new log for a compaction, even after an empty one. After a power failure an empty log looks
        // like one that has lost its content, and later logs would be discarded. So each log gets a batch.
        await this.#deps.writeBatch();
        await this.#deps.level.compact(bounds);
      } finally {
        this.#users.delete(bounds);
        this.#writtenBytes = Number.POSITIVE_INFINITY;
      }
    });
  }

  /** @throws {BackendError} for damage that the open database cannot repair */
  async verify(disk: ReadOnlyDisk): Promise<void> {
    const verify = async (): Promise<void> => this.#deps.engine.verify?.(disk, this.#deps.path);
    await verify().catch((error: unknown) => this.#renewFile(error).then(verify));
  }

  /**
   * Tries to replace a damaged file whose content the open database has in memory.
   * @throws the error for any other file
   */
  async #renewFile(error: unknown): Promise<void> {
    const { disk, logger, path, assertUsable, betweenBatches } = this.#deps;
    const name = error instanceof DamagedFileError ? error.fileName : "";
    if (!isLog(name) && name !== "CURRENT") throw error;
    assertUsable();
    logger?.warn("replacing a damaged file of the backend", { error: errorMessage(error) });
    const renewal = isLog(name) ? this.compact(noKeys) : betweenBatches(() => renewCurrent(disk, path));
    // The caller verifies again. An error from here would hide the damage, and the member would never be repaired.
    await renewal.catch((cause: unknown) => logger?.warn("could not replace the file", { error: errorMessage(cause) }));
  }

  noteBatch(operations: readonly LevelOperation[]): void {
    for (const one of operations) this.#writtenBytes += one.key.length + (one.type === "put" ? one.value.length : 0);
  }

  /** Whether to call `rotate` before the next batch. */
  get mayRotate(): boolean {
    const { rotationBytes } = this.#deps.engine;
    return rotationBytes !== undefined && this.#writtenBytes >= rotationBytes && this.#users.size === 0;
  }

  /**
   * LevelDB appends to its manifest and to LOG for as long as it is open. This reopens it once they have grown by
   * `rotationBytes`. An error counts as a failed write, and the call may be repeated.
   */
  async rotate(): Promise<void> {
    const { level, logger } = this.#deps;
    this.#writtenBytes = 0;
    // A database with damaged files might not open again, and it may have the only intact copy in memory.
    const isDue = await this.#isRotationDue().catch((error: unknown) =>
      logger?.warn("postponed the rotation of LevelDB's manifest", { error: errorMessage(error) }),
    );
    if (isDue !== true) return;
    const root = await level.get(rootKey);
    // The log is converted from memory, so it does not matter if its file has been deleted or truncated.
    await level.compact(noKeys);
    if (!(await level.tryReopen())) return;
    assert((await level.get(rootKey))?.equals(root!) === true, "a reopened database has the last batch");
    this.#rotatedBytes = await this.#measure().catch(() => 0);
  }

  async #isRotationDue(): Promise<boolean> {
    const { disk, engine, path } = this.#deps;
    const bytes = await this.#measure();
    if (bytes < this.#rotatedBytes + engine.rotationBytes!) return false;
    await engine.verify?.(disk, path).catch((error: unknown) => {
      this.#rotatedBytes = bytes;
      throw error;
    });
    return true;
  }

  async #measure(): Promise<number> {
    const { disk, path } = this.#deps;
    let bytes = 0;
    for (const { name } of await disk.readDirectory(path))
      if (isManifest(name) || name === "LOG") bytes += await disk.sizeOf(`${path}/${name}`);
    return bytes;
  }
}
