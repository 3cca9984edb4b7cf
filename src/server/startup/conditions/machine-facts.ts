// What a member polls on its machine.
import { readFile, readlink, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { applianceVersion } from "../../../platform/base/index.ts";

export interface MachineFacts {
  /** Of the fullest disk, as `df` shows it. Undefined if it is unknown. */
  readonly space: { readonly usedPercent: number; readonly freeBytes: number } | undefined;
  /** The release that a restart would run. Null: the program was replaced by an unknown one. */
  readonly installed: string | null;
}

/** Never rejects. */
export async function readMachineFacts(directories: readonly string[]): Promise<MachineFacts> {
  const disks = await Promise.all(directories.map((path) => readSpace(path).catch(() => undefined)));
  const [space] = disks.filter((disk) => disk !== undefined).sort((a, b) => b.usedPercent - a.usedPercent);
  return { space, installed: await readInstalledRelease().catch(() => applianceVersion) };
}

async function readSpace(path: string): Promise<MachineFacts["space"]> {
  const { blocks, bfree, bavail, bsize } = await statfs(path);
  if (blocks === 0) return undefined;
  const used = blocks - bfree;
  return { usedPercent: Math.floor((100 * used) / (used + bavail)), freeBytes: bavail * bsize };
}

/** A build records its release beside its Node. The single executable has no other file. */
async function readInstalledRelease(): Promise<string | null> {
  if (process.getBuiltinModule("node:sea").isSea()) {
    return (await readlink("/proc/self/exe")).endsWith(" (deleted)") ? null : applianceVersion;
  }
  const manifest = JSON.parse(await readFile(join(dirname(process.execPath), "package.json"), "utf8"));
  return typeof manifest.applianceVersion === "string" ? manifest.applianceVersion : applianceVersion;
}
