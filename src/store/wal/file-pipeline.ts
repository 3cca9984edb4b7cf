// Creates the next segment ahead of time, so that a full segment is replaced without a wait and a disk without room for
// another one is noticed early.

import type { Disk, DiskFile } from "../../platform/base/index.ts";
import { spareNames } from "./segment-name.ts";

interface SpareSegment {
  readonly file: DiskFile;
  readonly path: string;
}

export class FilePipeline {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #segmentBytes: number;
  #made = 0;
  #spare: Promise<SpareSegment> | undefined;

  constructor(disk: Disk, options: { readonly dir: string; readonly segmentBytes: number }) {
    this.#disk = disk;
    this.#dir = options.dir;
    this.#segmentBytes = options.segmentBytes;
  }

  /** Starts to create a spare if there is none. `onError` receives a failure; `take` then tries again. */
  prepare(onError: (error: unknown) => void): void {
    if (this.#spare !== undefined) return;
    const spare = this.#make();
    this.#spare = spare;
    spare.catch((error: unknown) => {
      if (this.#spare === spare) this.#spare = undefined;
      onError(error);
    });
  }

  /** Returns the spare segment, creating it now if none was prepared. The caller then owns the file. */
  async take(): Promise<SpareSegment> {
    const spare = this.#spare ?? this.#make();
    this.#spare = undefined;
    return spare;
  }

  /** Removes the spare. */
  async discard(): Promise<void> {
    const spare = await this.#spare?.catch(() => undefined);
    this.#spare = undefined;
    if (spare === undefined) return;
    await spare.file.close();
    await this.#disk.remove(spare.path);
  }

  async #make(): Promise<SpareSegment> {
    const path = `${this.#dir}/${spareNames[this.#made++ % 2]}`;
    if (await this.#disk.exists(path)) await this.#disk.remove(path);
    const file = await this.#disk.open(path, "create");
    try {
      await file.truncate(this.#segmentBytes);
      await file.sync();
      return { file, path };
    } catch (error) {
      await file.close();
      throw error;
    }
  }
}
