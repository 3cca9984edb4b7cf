// Writes certificates, keys and the CA durably, for the account that has to read them.

import { lchown } from "node:fs/promises";
import { dirname } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import {
  type Account,
  asOwnerOfName,
  isRoot,
  makeDurableDirectory,
  pathExists,
  readTrusted,
  replaceFile,
  resolveAccount,
} from "../../platform/host/index.ts";
import { handOver } from "../../store/datadir/layout/index.ts";
import { ioFailure } from "../error.ts";

/** Collects the paths that the `FileWriter`s of one command have changed. */
export interface WriteLog {
  /** If true, the writers only record the paths that they would write. */
  readonly isDryRun: boolean;
  readonly paths: Set<string>;
}

export class FileWriter {
  /** The owner of new files. If this is undefined, they belong to the current user. */
  readonly #owner: Account | undefined;
  readonly #asOwner: typeof asOwnerOfName;
  readonly #log: WriteLog | undefined;

  /** Returns a writer with which etcdctl creates files that belong to the current user. */
  static forUser(log?: WriteLog): FileWriter {
    return new FileWriter(undefined, { asOwner: asOwnerOfName, log });
  }

  /** Returns a writer with which etcdctl, if it runs as root, creates files that belong to the service account. */
  static async forService(log?: WriteLog): Promise<FileWriter> {
    return new FileWriter(await findServiceAccount(), { asOwner: asOwnerOfName, log });
  }

  /** Returns a writer for use in the server. It never switches accounts, since that would affect all threads. */
  static async inServer(): Promise<FileWriter> {
    return new FileWriter(await findServiceAccount(), { asOwner: (_, work) => work(), log: undefined });
  }

  private constructor(
    owner: Account | undefined,
    { asOwner, log }: { readonly asOwner: typeof asOwnerOfName; readonly log: WriteLog | undefined },
  ) {
    this.#owner = owner;
    this.#asOwner = asOwner;
    this.#log = log;
  }

  get isDryRun(): boolean {
    return this.#log?.isDryRun === true;
  }

  /** @returns false if the file already has this content @throws {AdminError} */
  async write(path: string, content: string | Buffer, mode: number): Promise<boolean> {
    const old = await readTrusted(path).catch(() => undefined);
    if (old?.equals(Buffer.from(content)) === true) return false;
    this.#log?.paths.add(path);
    if (this.isDryRun) return true;
    const owner = this.#owner && { uid: this.#owner.uid, gid: this.#owner.gids[0]! };
    try {
      await this.makeDirectory(dirname(path));
      // Replacing a file follows no link in its directory, so only the path to that directory matters.
      await this.#asOwner(dirname(path), () => replaceFile(path, content, { mode, owner }));
      return true;
    } catch (cause) {
      throw ioFailure(`cannot write ${path}: ${errorMessage(cause)}`, { cause });
    }
  }

  /** An existing directory keeps its mode. With `isHandedOver`, the service becomes its owner, to replace files. */
  async makeDirectory(path: string, { isHandedOver = false }: { readonly isHandedOver?: boolean } = {}): Promise<void> {
    const account = this.#owner;
    if (await pathExists(path)) {
      if (isHandedOver && account !== undefined) await handOver(path, { account, names: /^$/, isDedicated: true });
      return;
    }
    await this.#asOwner(path, async () => {
      // Only the last directory is private, because the service must be able to traverse its parents.
      if (isHandedOver) await makeDurableDirectory(dirname(path));
      await makeDurableDirectory(path, { mode: 0o700 });
      if (account !== undefined) await lchown(path, account.uid, account.gids[0]!);
    });
  }

  /** Runs `lock`, which creates the file if it is missing. */
  withLockFile<T>(path: string, lock: (path: string) => T): Promise<T> {
    const account = this.#owner;
    return this.#asOwner(path, async () => {
      const result = lock(path);
      if (account !== undefined && isRoot()) await lchown(path, account.uid, account.gids[0]!);
      return result;
    });
  }
}

async function findServiceAccount(): Promise<Account | undefined> {
  return isRoot() ? resolveAccount({ isService: true }) : undefined;
}
