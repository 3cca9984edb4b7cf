// Completes an import that release 1.0 has begun. That release had no journal like that of replace-member.ts:
//
//   imported/member              the new member, complete
//   member                       the upstream member, until it becomes member.official-<time>
//
// Between the two renames there is no `member`: the next start must then finish the replacement, not create a new
// member. If the WAL is in another directory, imported/wal-dir contains its path, and it is replaced between the two.
import { readdir, readFile, rename, rm, rmdir } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { putLogInPlace } from "./imported-log.ts";
import { pathExists, syncDirectory } from "./names.ts";

const asidePrefix = "member.";
const walDirMarkName = "wal-dir";

/** Where the new member is created, as a data directory of its own. */
export function importedDir(dataDir: string): string {
  return join(dataDir, "imported");
}

/** Whether a crash has left work: the new member must still be moved, or its temporary directory removed. */
export async function isImportUnfinished(dataDir: string): Promise<boolean> {
  if (!(await pathExists(importedDir(dataDir)))) return false;
  const names = await readdir(importedDir(dataDir));
  return (await pathExists(join(dataDir, "member")))
    ? names.every((name) => name === walDirMarkName)
    : names.includes("member");
}

/**
 * Finishes a replacement interrupted by a crash.
 * @returns whether there was anything to do
 * @param walDir `--wal-dir`; empty if the WAL is in the data directory
 * @throws {Error} if the WAL is in another directory
 */
export async function finishImport(dataDir: string, walDir: string): Promise<boolean> {
  if (!(await isImportUnfinished(dataDir))) return false;
  const member = join(dataDir, "member");
  if (!(await pathExists(member))) {
    await finishLog(dataDir, walDir);
    await rename(join(importedDir(dataDir), "member"), member);
    await syncDirectory(dataDir);
  }
  await rm(walDirMark(dataDir), { force: true });
  // The directory stays if somebody has put other files into it.
  if ((await readdir(importedDir(dataDir))).length === 0) await rmdir(importedDir(dataDir));
  await syncDirectory(dataDir);
  return true;
}

async function finishLog(dataDir: string, walDir: string): Promise<void> {
  const path = walDirMark(dataDir);
  if (!(await pathExists(path))) return;
  const mark = await readFile(path, "utf8");
  if (walDir === "" || resolve(walDir) !== mark) {
    throw new Error(`Cannot finish importing ${dataDir}: its WAL is in ${mark}; start with --wal-dir ${mark}`);
  }
  await putLogInPlace(walDir, await findAsideName(dataDir));
}

function walDirMark(dataDir: string): string {
  return join(importedDir(dataDir), walDirMarkName);
}

/** Returns the suffix `official-<time>` of the upstream member's directory, which has already been renamed. */
async function findAsideName(dataDir: string): Promise<string> {
  const names = await readdir(dataDir);
  const kept = names.filter((name) => name.startsWith(`${asidePrefix}official-`)).sort();
  return basename(kept.at(-1) ?? `${asidePrefix}official`).slice(asidePrefix.length);
}
