// The settings file on disk: replaced atomically, and never silently if it was edited.

import { link, readFile, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type FileOptions,
  hostDisk,
  makeDurableDirectory,
  makeNamesDurable,
  StagedFile,
  writeNewFile,
} from "../../platform/host/index.ts";
import { type AdminError, ioFailure } from "../error.ts";
import { type ConfValues, editConf, parseConf } from "./edit-conf.ts";
import { shippedConf } from "./shipped-conf.ts";

/** Only the owner and the group can read the file, because it may contain secrets. */
const confMode = 0o640;

interface Existing {
  /** An "untouched" file is unchanged since installation, so it is safe to overwrite. */
  readonly kind: "none" | "untouched" | "changed";
  readonly bytes: Buffer;
  /** Empty for a YAML file. */
  readonly values: ConfValues;
}

export async function existingConf(path: string): Promise<Existing> {
  try {
    const bytes = await readFile(path);
    const values = new Map([...parseConf(bytes)].filter(([name]) => /^\w+$/.test(name)));
    return { kind: bytes.toString() === shippedConf() ? "untouched" : "changed", bytes, values };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw failure("cannot read", path, error);
    return { kind: "none", bytes: Buffer.alloc(0), values: new Map() };
  }
}

/** A temporary file next to the real one, to be checked and then put in its place. */
export class StagedConf {
  readonly #file: StagedFile;
  readonly #target: string;

  private constructor(target: string, file: StagedFile) {
    this.#target = target;
    this.#file = file;
  }

  /** @throws {AdminError} */
  static async write(target: string, text: string | Buffer): Promise<StagedConf> {
    try {
      await makeDurableDirectory(dirname(target));
      const owner = await ownerFor(target);
      return new StagedConf(target, await StagedFile.write(target, text, { mode: confMode, owner }));
    } catch (error) {
      throw failure("cannot write", target, error);
    }
  }

  get path(): string {
    return this.#file.path;
  }

  discard(): Promise<void> {
    return this.#file.discard();
  }

  /**
   * Replaces the file durably.
   * @param keep - Whether to keep a copy of the old file.
   * @returns the path of the copy
   * @throws {AdminError}
   */
  async putInPlace(keep: boolean, now: Date): Promise<string | undefined> {
    const time = now.toISOString().replace(/[-:]|\.\d+/g, "");
    let kept: string | undefined;
    try {
      if (keep) {
        kept = await linkBackup(this.#target, `${this.#target}.${time}`);
        await makeNamesDurable(hostDisk(), kept);
      }
      await this.#file.putInPlace();
    } catch (error) {
      await this.discard();
      throw failure("cannot write", this.#target, error);
    }
    return kept;
  }
}

/**
 * Hard-links the file under a second name, so that the original path is never missing.
 * @returns `name`, with a numeric suffix if it is taken: a file may be replaced twice within a second
 */
async function linkBackup(path: string, name: string): Promise<string> {
  for (let count = 1; ; count++) {
    const free = count === 1 ? name : `${name}-${count}`;
    try {
      await link(path, free);
      return free;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

/** A file written by root gets the owner of the old one, or the directory's group. */
async function ownerFor(target: string): Promise<FileOptions["owner"]> {
  if (process.getuid!() !== 0) return undefined;
  const old = await stat(target).catch(() => undefined);
  return old ?? { uid: 0, gid: (await stat(dirname(target))).gid };
}

/**
 * Writes the settings file for another machine, and returns its path.
 * @throws {AdminError} if the file exists
 */
export async function writeOther(directory: string, name: string, text: string): Promise<string> {
  const path = join(directory, `${name}.conf`);
  try {
    await makeDurableDirectory(directory);
    await writeNewFile(path, text, { mode: confMode });
    return path;
  } catch (error) {
    throw failure("cannot write", path, error);
  }
}

function failure(what: string, path: string, cause: unknown): AdminError {
  return ioFailure(`${what} ${path}: ${(cause as Error).message}`, { cause });
}

/** Returns the text of the shipped etcd.conf with these settings enabled. All others stay commented out. */
export function fillConf(settings: ConfValues, title: string): string {
  return editConf(Buffer.from(`# ${title}\n#\n${shippedConf()}`), settings).toString();
}
