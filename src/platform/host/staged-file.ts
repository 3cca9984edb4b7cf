// Replaces a file atomically: the new one is written and synced under another name in the same directory, then renamed.
import { open, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { makeNamesDurable, syncDirectory } from "./names.ts";

export interface FileOptions {
  /** The file gets exactly this mode, regardless of the umask. */
  readonly mode: number;
  /** Owner of a file written by root. @default root */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
}

/** A file that is written but not in place yet: to be checked, then put in place or discarded. */
export class StagedFile {
  readonly path: string;
  readonly #target: string;

  private constructor(target: string) {
    this.#target = target;
    this.path = join(dirname(target), `.${basename(target)}.${process.pid}`);
  }

  /** @throws the system's error, after removing the temporary file */
  static async write(target: string, content: string | Buffer, { mode, owner }: FileOptions): Promise<StagedFile> {
    const staged = new StagedFile(target);
    // A killed process with the same PID may have left a file of this name.
    await rm(staged.path, { force: true });
    try {
      const file = await open(staged.path, "wx", 0o600);
      try {
        await file.writeFile(content);
        if (owner !== undefined) await file.chown(owner.uid, owner.gid);
        await file.chmod(mode);
        await file.sync();
      } finally {
        await file.close();
      }
      return staged;
    } catch (error) {
      await staged.discard().catch(() => undefined);
      throw error;
    }
  }

  discard(): Promise<void> {
    return rm(this.path, { force: true });
  }

  /**
   * Moves the file into place durably.
   * @throws the system's error
   */
  async putInPlace(): Promise<void> {
    try {
      await rename(this.path, this.#target);
    } catch (error) {
      await this.discard().catch(() => undefined);
      throw error;
    }
    await makeNamesDurable({ syncDirectory }, this.#target);
  }
}

/** Replaces a file atomically and durably. Readers see either the old content or all of the new content. */
export async function replaceFile(path: string, content: string | Buffer, options: FileOptions): Promise<void> {
  const staged = await StagedFile.write(path, content, options);
  await staged.putInPlace();
}

/**
 * Like `replaceFile`, but for a new name, and with the permissions of the umask. A killed process may leave an empty
 * file.
 * @throws with code EEXIST if the name exists
 */
export async function writeNewFile(path: string, content: string | Buffer, options: FileOptions): Promise<void> {
  const own = await open(path, "wx", options.mode);
  try {
    const mode = (await own.stat()).mode & 0o777;
    await replaceFile(path, content, { ...options, mode });
  } catch (error) {
    await rm(path, { force: true }).catch(() => undefined);
    throw error;
  } finally {
    await own.close();
  }
}
