// Marker files record what a data directory is in the middle of. docs/internals/storage.md lists them in the order of a
// start.
import { crc32c } from "./crc32c.ts";
import { isMissingFile, isUnreadable } from "./disk-errors.ts";
import type { Disk } from "./ports.ts";
import { writeFile } from "./write-file.ts";

export const markerNames = {
  // In the data directory.
  replacing: "REPLACING",
  // In `member`.
  state: "STATE",
  terms: "TERMS",
  revisions: "REVISIONS",
  restored: "RESTORED",
  origin: "ORIGIN",
  // In `member`, as requests from outside. The last two are made by deleting the file.
  recover: "RECOVER",
  moved: "MOVED",
  acceptLoss: "ACCEPT-LOSS-",
  conflict: "CONFLICT",
  repairs: "REPAIRS",
  // In `member/store`.
  inUse: "IN-USE",
  prepared: "PREPARED",
  verify: "VERIFY",
} as const;

export interface MarkerFormat<Content> {
  /** Returns undefined, or throws, if the text is not valid. */
  parse(text: string): Content | undefined;
  format(content: Content): string;
}

/**
 * The CRC-32C of a line in binary, with a space for 0 and a tab for 1. JSON takes it for white space.
 */
function checksumOf(line: string): string {
  return crc32c(0, Buffer.from(line)).toString(2).padStart(32, "0").replaceAll("0", " ").replaceAll("1", "\t");
}

/** One line of JSON, and one with its checksum. Files of releases up to 1.2 have no checksum. */
export function jsonMarker<Content extends object>(isValid: (found: Content) => boolean): MarkerFormat<Content> {
  return {
    parse(text) {
      const [, line, checksum] = /^(.*)\n([ \t]{32})\n$/s.exec(text) ?? [];
      if (line !== undefined && checksum !== checksumOf(line)) return undefined;
      const found = JSON.parse(text) as Content;
      return isValid(found) ? found : undefined;
    },
    format(content) {
      const line = JSON.stringify(content);
      return `${line}\n${checksumOf(line)}\n`;
    },
  };
}

export const textMarker: MarkerFormat<string> = { parse: (text) => text, format: (text) => text };

/** A file that only exists or not. */
export const emptyMarker: MarkerFormat<true> = { parse: () => true, format: () => "" };

export interface MarkerDisk extends Disk {
  /** Takes the place of `writeFile`, for example to set the owner. It must be atomic and durable too. */
  replace?(path: string, bytes: Buffer): Promise<void>;
}

/**
 * A small file whose changes are atomic, and durable once they resolve. After an error or a crash it has either its old
 * or its new state. Changes must not overlap.
 */
export class MarkerFile<Content> {
  readonly path: string;
  readonly #disk: MarkerDisk;
  readonly #format: MarkerFormat<Content>;

  constructor(disk: MarkerDisk, path: string, format: MarkerFormat<Content>) {
    this.path = path;
    this.#disk = disk;
    this.#format = format;
  }

  exists(): Promise<boolean> {
    return this.#disk.exists(this.path);
  }

  /**
   * @returns undefined if there is no file, and "damaged" if it is invalid or the medium cannot supply it
   * @throws any other error of the system
   */
  async read(): Promise<Content | "damaged" | undefined> {
    let bytes: Buffer;
    try {
      if (!(await this.exists())) return undefined;
      bytes = await this.#disk.readFile(this.path);
    } catch (error) {
      if (isMissingFile(error)) return undefined;
      if (isUnreadable(error)) return "damaged";
      throw error;
    }
    try {
      return this.#format.parse(bytes.toString()) ?? "damaged";
    } catch {
      return "damaged";
    }
  }

  write(content: Content): Promise<void> {
    const bytes = Buffer.from(this.#format.format(content));
    return this.#disk.replace?.(this.path, bytes) ?? writeFile(this.#disk, this.path, bytes);
  }

  /** Replaces another marker of the same directory. */
  async renameTo({ path }: MarkerFile<Content>): Promise<void> {
    await this.#disk.rename(this.path, path);
    await this.#syncDirectory();
  }

  /** Does nothing if there is no file. */
  async remove(): Promise<void> {
    if (!(await this.exists())) return;
    await this.#disk.remove(this.path);
    await this.#syncDirectory();
  }

  #syncDirectory(): Promise<void> {
    return this.#disk.syncDirectory(this.path.slice(0, this.path.lastIndexOf("/")));
  }
}
