// What the commands share that make a snapshot from the data of a stopped member.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { appendFile, link, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeNamesDurable } from "../../platform/host/index.ts";
import { BcryptPasswords } from "../../server/tokens/index.ts";
import { acquireDataDir, exists, type MemberTools, rejectLinksIn } from "../../store/datadir/index.ts";

/** The default of `--bcrypt-cost`. */
const bcryptCost = 10;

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

/** Locks the data directory while `write` creates the bbolt file `unfinished`, in a directory beside the snapshot. */
export async function saveOfflineSnapshot<Result>(
  { dataDir, walDir, file, isDryRun, tools }: OfflineSnapshot & { readonly tools: MemberTools },
  write: (scratch: string, unfinished: string) => Promise<Result>,
): Promise<{ result: Result; isNew: boolean; summary: string }> {
  await rejectLinksIn(dataDir, walDir, file);
  const lock = await acquireDataDir(dataDir, tools);
  let scratch: string | undefined;
  try {
    scratch = await mkdtemp(`${file}.partial-`);
    const unfinished = join(scratch, "snapshot.db");
    const result = await write(scratch, unfinished);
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
    if (scratch !== undefined) await rm(scratch, { recursive: true, force: true });
    lock.release();
  }
}

async function hashFile(path: string): Promise<Buffer> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest();
}
