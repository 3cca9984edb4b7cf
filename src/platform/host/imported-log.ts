// How release 1.0 replaced an upstream member's WAL inside `--wal-dir`:
//
//   <wal-dir>/imported           the complete new WAL; the upstream WAL is in <wal-dir> until it is moved aside
//   <wal-dir>/placing            the same later, without the files already moved to <wal-dir>
//   <wal-dir>/official-<time>    the upstream WAL
import { mkdir, readdir, rename, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { pathExists, syncDirectory } from "./names.ts";

/** Matches WAL segments, spare segments, and copies of damaged segments. */
const logFile = /\.(wal|tmp|broken)$/;

/** Continues the replacement after a crash at any step. The upstream WAL is moved to the subdirectory `aside`. */
export async function putLogInPlace(walDir: string, aside: string): Promise<void> {
  const [imported, placing] = [join(walDir, "imported"), join(walDir, "placing")];
  if (await pathExists(imported)) {
    await mkdir(join(walDir, aside), { recursive: true, mode: 0o700 });
    await syncDirectory(walDir);
    await moveFiles(walDir, join(walDir, aside));
    await rename(imported, placing);
    await syncDirectory(walDir);
  }
  if (await pathExists(placing)) {
    await moveFiles(placing, walDir);
    await rmdir(placing);
    await syncDirectory(walDir);
  }
}

async function moveFiles(from: string, to: string): Promise<void> {
  for (const name of await readdir(from)) {
    if (logFile.test(name)) await rename(join(from, name), join(to, name));
  }
  await syncDirectory(to);
  await syncDirectory(from);
}
