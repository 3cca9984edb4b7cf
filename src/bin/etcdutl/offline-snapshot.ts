// What the commands share that make a snapshot from the data of a stopped member.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { appendFile, chown, link, mkdir, mkdtemp, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { type Account, actAs, descriptorPath, findOwnerOfName, makeNamesDurable } from "../../platform/host/index.ts";
import { BcryptPasswords } from "../../server/tokens/index.ts";
import { acquireDataDir, exists, findDataOwner, type MemberTools, rejectLinksIn } from "../../store/datadir/index.ts";

/** The default of `--bcrypt-cost`. */
const bcryptCost = 10;
const unfinishedName = "snapshot.db";

export interface OfflineSnapshot {
  readonly dataDir: string;
  readonly walDir: string;
  readonly file: string;
  readonly isDryRun: boolean;
}

export function createPasswordHasher(): (password: string) => Promise<string> {
  const passwords = new BcryptPasswords(bcryptCost);
  return async (password) => btoa(await passwords.hash(password));
}

/**
 * Locks the data directory while `write` creates the bbolt file `unfinished`, in a directory beside the snapshot. Root
 * runs `write` as the owner of the data.
 */
export async function saveOfflineSnapshot<Result>(
  { dataDir, walDir, file, isDryRun, tools }: OfflineSnapshot & { readonly tools: MemberTools },
  write: (scratch: string, unfinished: string) => Promise<Result>,
): Promise<{ result: Result; isNew: boolean; summary: string }> {
  await rejectLinksIn(dataDir, walDir, file);
  const owner = await findDataOwner(dataDir);
  const isOwnersTarget = (await findOwnerOfName(file))?.uid === owner?.uid;
  const writeLocked = async (scratch: string): Promise<Result> => {
    const lock = await acquireDataDir(dataDir, tools);
    return write(scratch, join(scratch, unfinishedName)).finally(() => lock.release());
  };
  return actAs(isOwnersTarget ? owner : undefined, async () => {
    const parent = await mkdtemp(`${file}.partial-`);
    try {
      const scratch = join(parent, "scratch");
      const unfinished = join(scratch, unfinishedName);
      await mkdir(scratch);
      const result = await runIn(scratch, isOwnersTarget ? undefined : owner, writeLocked);
      await appendFile(unfinished, await hashFile(unfinished), { flush: true });
      if (await exists(file)) {
        const isSame = (await hashFile(file)).equals(await hashFile(unfinished));
        if (isSame) return { result, isNew: false, summary: `Snapshot is already at ${file}` };
        throw new Error(`${file} already exists, with other content`);
      }
      if (!isDryRun) {
        await link(unfinished, file);
        await makeNamesDurable(tools.disk, file);
      }
      return { result, isNew: true, summary: `Snapshot ${isDryRun ? "would be " : ""}saved at ${file}` };
    } finally {
      await rm(parent, { recursive: true, force: true });
    }
  });
}

/**
 * Runs `work` as the account, and then makes root the owner of the snapshot. Only root can enter the parent of
 * `scratch`, so `work` gets the path of a descriptor, which the account's other processes cannot use.
 */
async function runIn<T>(scratch: string, account: Account | undefined, work: (path: string) => Promise<T>): Promise<T> {
  if (account === undefined) return work(scratch);
  await using directory = await open(scratch);
  // Root cannot change owners on some network file systems.
  const refusal = await directory.chown(account.uid, account.gids[0]!).catch((error: unknown) => error);
  if (refusal !== undefined) return work(scratch);
  const path = descriptorPath(directory);
  const result = await actAs(account, () => work(path)).catch((error: Error) => {
    error.message = error.message.replaceAll(path, scratch);
    throw error;
  });
  await chown(join(scratch, unfinishedName), 0, 0);
  return result;
}

async function hashFile(path: string): Promise<Buffer> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest();
}
