// Stores received from leaders, as bbolt files beside the raft snapshots they belong to: `<index>.snap.db`, the index
// as 16 hex digits. A file is written as `<index>.snap.db.tmp`, synced and renamed, so that a file with its final name
// is complete. It is needed until this member's store contains its data.

import type { Clock, Disk } from "../../../platform/base/index.ts";
import { type BoltFile, openBolt } from "../../../store/backend/bolt/index.ts";

const suffix = ".snap.db";
const unfinished = `${suffix}.tmp`;

interface OpenedStoreFile {
  readonly file: BoltFile;
  close(): Promise<void>;
}

interface StoreFilesOptions {
  /** The member's `snap` directory, which must exist. */
  readonly dir: string;
  readonly clock: Clock;
  /** How long a file took to become durable, for metrics. */
  onSync?(durationMs: number): void;
}

export class StoreFiles {
  readonly #disk: Disk;
  readonly #options: StoreFilesOptions;

  constructor(disk: Disk, options: StoreFilesOptions) {
    this.#disk = disk;
    this.#options = options;
  }

  pathOf(index: number): string {
    return `${this.#options.dir}/${index.toString(16).padStart(16, "0")}${suffix}`;
  }

  /**
   * Writes the file; complete and durable when it resolves with its size. If it rejects, nothing is left, not even an
   * older file for the same index.
   */
  async receive(index: number, body: AsyncIterable<Buffer>): Promise<number> {
    const path = this.pathOf(index);
    const building = `${path}.tmp`;
    await this.#removeIfThere(path);
    await this.#removeIfThere(building);
    try {
      const bytes = await this.#write(building, body);
      await this.#disk.rename(building, path);
      await this.#disk.syncDirectory(this.#options.dir);
      return bytes;
    } catch (error) {
      // If this fails as well, the next startup removes it.
      await this.#removeIfThere(building).catch(() => undefined);
      await this.#removeIfThere(path).catch(() => undefined);
      throw error;
    }
  }

  async #write(path: string, body: AsyncIterable<Buffer>): Promise<number> {
    const { clock, onSync } = this.#options;
    const file = await this.#disk.open(path, "create");
    let bytes = 0;
    try {
      for await (const chunk of body) {
        await file.write(chunk, bytes);
        bytes += chunk.length;
      }
      const startMs = clock.monotonicMs();
      await file.sync();
      onSync?.(clock.monotonicMs() - startMs);
    } finally {
      await file.close();
    }
    return bytes;
  }

  /** @throws {BoltError} if it is not a complete bbolt file */
  async open(index: number): Promise<OpenedStoreFile> {
    const file = await this.#disk.open(this.pathOf(index), "existing");
    const close = () => file.close();
    try {
      const sizeBytes = await file.size();
      const read = async (offset: number, length: number): Promise<Buffer> => {
        const bytes = Buffer.allocUnsafeSlow(length);
        const found = await file.read(bytes, offset);
        if (found < length) throw new Error(`Cannot read ${this.pathOf(index)}: the file is truncated`);
        return bytes;
      };
      return { file: await openBolt({ sizeBytes, read }), close };
    } catch (error) {
      await close();
      throw error;
    }
  }

  has(index: number): Promise<boolean> {
    return this.#disk.exists(this.pathOf(index));
  }

  async remove(index: number): Promise<void> {
    await this.#removeIfThere(this.pathOf(index));
  }

  /** Removes all files, complete or not, except the one of `index`. Returns the paths. */
  async removeAllBut(index: number | undefined): Promise<string[]> {
    const { dir } = this.#options;
    const kept = index === undefined ? undefined : this.pathOf(index);
    const removed: string[] = [];
    for (const { name } of await this.#disk.readDirectory(dir)) {
      const path = `${dir}/${name}`;
      const isAppliance = name.endsWith(suffix) || name.endsWith(unfinished);
      if (!isAppliance || path === kept) continue;
      await this.#disk.remove(path);
      removed.push(path);
    }
    return removed;
  }

  async #removeIfThere(path: string): Promise<void> {
    if (await this.#disk.exists(path)) await this.#disk.remove(path);
  }
}
