import { execFile } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";
import { type Account, childOptions } from "../../platform/host/index.ts";
import { attemptsMax, commandMsMax, copyRetryMs, listingBytesMax } from "./limits.ts";

/** Remote storage for backups: an S3 bucket, or a command. */
export interface CopyStore {
  /** The bucket's URL or the command's path, for use in messages. */
  readonly place: string;
  /** Whether several downloads may run at once. */
  readonly isConcurrent?: boolean;
  list(): Promise<readonly Copy[]>;
  /** Uploads a file. Callers never use one name for different contents. */
  put(path: string, name: string): Promise<void>;
  /** Writes a new file, which is complete when it resolves. */
  get(name: string, path: string): Promise<void>;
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

export class CommandStore implements CopyStore {
  readonly place: string;
  readonly #owner: Account | undefined;

  /** @param owner - the account that root runs the command as, since it opens paths in that account's directory */
  constructor(path: string, owner?: Account) {
    this.place = path;
    this.#owner = owner;
  }

  async list(): Promise<Copy[]> {
    const names = (await this.#run("list")).split("\n").map((line) => line.trim());
    return names.filter((name) => name !== "").map((name) => ({ name, sizeBytes: undefined }));
  }

  async put(path: string, name: string): Promise<void> {
    await this.#run("put", path, name);
  }

  async get(name: string, path: string): Promise<void> {
    await this.#run("get", name, path);
  }

  async #run(...args: readonly string[]): Promise<string> {
    for (let count = 1, waitMs: number = copyRetryMs.first; ; count++) {
      try {
        return await this.#runOnce(args);
      } catch (error) {
        const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
        if (isMissing || count === attemptsMax) throw error;
      }
      await pause(waitMs);
      waitMs = Math.min(2 * waitMs, copyRetryMs.most);
    }
  }

  #runOnce(args: readonly string[]): Promise<string> {
    const options = { maxBuffer: listingBytesMax, timeout: commandMsMax, ...childOptions(this.#owner) };
    return new Promise((resolve, reject) => {
      execFile(this.place, args, options, (error, stdout, stderr) => {
        if (error === null) return resolve(stdout);
        const reason = stderr.trim().split("\n").at(-1) || error.message;
        const failure = new Error(`${this.place} ${args[0]}: ${reason}`, { cause: error });
        reject(Object.assign(failure, { code: error.code }));
      });
    });
  }
}
