// `member/ORIGIN` identifies what a data directory was imported or exported from, so that a repeated command recognises
// its own result. Every change of a member goes through its WAL, so a hash of the WAL identifies its state.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type MemberLocation, memberPaths } from "../../platform/host/index.ts";

const originPath = (dataDir: string): string => join(dataDir, "member", "ORIGIN");

/** @param conversion - Describes the other inputs that affect the result, such as the target version. */
export async function computeOrigin({ dataDir, walDir }: MemberLocation, conversion: string): Promise<string> {
  const { wal } = memberPaths(dataDir, walDir);
  const hash = createHash("sha256");
  for (const name of (await readdir(wal)).filter((name) => name.endsWith(".wal")).sort()) {
    for await (const chunk of createReadStream(join(wal, name))) hash.update(chunk);
  }
  return `${conversion} ${hash.digest("hex")}\n`;
}

export async function hasOrigin(dataDir: string, origin: string): Promise<boolean> {
  return (await readFile(originPath(dataDir), "utf8").catch(() => undefined)) === origin;
}

/** Writes the ORIGIN file without a sync, because the directory being built is synced as a whole later. */
export async function writeOrigin(building: string, origin: string | undefined): Promise<void> {
  if (origin !== undefined) await writeFile(originPath(building), origin, { flag: "wx", mode: 0o600 });
}
