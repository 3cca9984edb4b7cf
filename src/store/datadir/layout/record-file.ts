import { dirname } from "node:path";
import { jsonMarker, type MarkerDisk, MarkerFile } from "../../../platform/base/index.ts";

/**
 * A JSON value that is stored twice with checksums, in `<path>` and `<path>.copy`. One intact file suffices. The first
 * is written first and removed last, so it is never the older one. Changes must not overlap.
 */
export class RecordFile<Content extends object> {
  readonly path: string;
  readonly #disk: MarkerDisk;
  readonly #files: readonly MarkerFile<Content>[];

  constructor(disk: MarkerDisk, path: string, isValid: (found: Content) => boolean) {
    this.path = path;
    this.#disk = disk;
    this.#files = [path, `${path}.copy`].map((one) => new MarkerFile(disk, one, jsonMarker(isValid)));
  }

  /** @returns "damaged" if there is a file, but no intact one */
  async read(): Promise<Content | "damaged" | undefined> {
    let result: "damaged" | undefined;
    for (const file of this.#files) {
      const found = await file.read();
      if (typeof found === "object") return found;
      result ??= found;
    }
    return result;
  }

  /** Makes both files have this content durably, or removes them. A file that has it already is not written. */
  async write(content: Content | undefined): Promise<void> {
    // A killed process may have renamed or removed a file without a sync.
    await this.#disk.syncDirectory(dirname(this.path));
    if (content === undefined) for (const file of this.#files.toReversed()) await file.remove();
    else {
      const text = JSON.stringify(content);
      for (const file of this.#files) if (JSON.stringify(await file.read()) !== text) await file.write(content);
    }
  }
}
