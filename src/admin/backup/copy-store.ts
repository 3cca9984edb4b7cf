import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { type Account, childOptions } from "../../platform/host/index.ts";
import { attemptsMax, commandMsMax, copyRetryMs } from "./limits.ts";

/** Remote storage for backups: an S3 bucket, or a command. */
export interface CopyStore {
  /** The bucket's URL or the command's path, for use in messages. */
  readonly place: string;
  /** Whether several downloads may run at once. */
  readonly isConcurrent?: boolean;
  /** Whether `scan` visits the names in order. Otherwise it ignores the range and the result of `visit`. */
  readonly isSorted?: boolean;
  /** Visits the copies while `visit` returns true. A retry may visit some again. See `listCopies`. */
  scan(range: NameRange, visit: (copy: Copy) => boolean): Promise<void>;
  /** Uploads a file. Callers never use one name for different contents. */
  put(path: string, name: string): Promise<void>;
  /** Writes a new file, which is complete when it resolves. */
  get(name: string, path: string): Promise<void>;
}

export interface NameRange {
  readonly prefix?: string;
  readonly after?: string;
}

export interface Copy {
  readonly name: string;
  /** Undefined if the store does not report sizes. */
  readonly sizeBytes: number | undefined;
}

// Copies stored by an operator's command, which is called in three ways:
//
//   COMMAND put PATH NAME    store the file under this name
//   COMMAND list             print the names, one per line
//   COMMAND get NAME PATH    write the copy to this new file

/** Only the end of a longer line, or of a longer error output, is kept. */
const lineLengthMax = 4_096;

export class CommandStore implements CopyStore {
  readonly place: string;
  readonly #owner: Account | undefined;

  /** @param owner - the account that root runs the command as, since it opens paths in that account's directory */
  constructor(path: string, owner?: Account) {
    this.place = path;
    this.#owner = owner;
  }

  scan(_: NameRange, visit: (copy: Copy) => boolean): Promise<void> {
    return this.#run(["list"], (line) => visit({ name: line.trim(), sizeBytes: undefined }));
  }

  async put(path: string, name: string): Promise<void> {
    await this.#run(["put", path, name]);
  }

  async get(name: string, path: string): Promise<void> {
    await this.#run(["get", name, path]);
  }

  async #run(args: readonly string[], onLine?: (line: string) => void): Promise<void> {
    for (let count = 1, waitMs: number = copyRetryMs.first; ; count++) {
      try {
        return await this.#runOnce(args, onLine);
      } catch (error) {
        const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
        if (isMissing || count === attemptsMax) throw error;
      }
      await pause(waitMs);
      waitMs = Math.min(2 * waitMs, copyRetryMs.most);
    }
  }

  async #runOnce(args: readonly string[], onLine: ((line: string) => void) | undefined): Promise<void> {
    const child = spawn(this.place, args, childOptions(this.#owner));
    const timer = setTimeout(() => {
      child.kill();
      // A process that the command has started may keep the pipes open.
      for (const pipe of child.stdio) pipe?.destroy();
    }, commandMsMax);
    let [rest, stderr] = ["", ""];
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!.slice(-lineLengthMax);
      for (const line of lines) onLine?.(line);
    });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      stderr = (stderr + text).slice(-lineLengthMax);
    });
    try {
      const [code, signal] = await once(child, "close");
      if (code !== 0)
        throw new Error(stderr.trim().split("\n").at(-1) || `it has ended with ${signal ?? `status ${code}`}`);
    } catch (cause) {
      const { message, code } = cause as NodeJS.ErrnoException;
      throw Object.assign(new Error(`${this.place} ${args[0]}: ${message}`, { cause }), { code });
    } finally {
      clearTimeout(timer);
    }
    // A command that fails may end in the middle of a name.
    if (rest !== "") onLine?.(rest);
  }
}
