// What a member polls on its machine.
import { readFile, readlink, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { applianceVersion } from "../../../platform/base/index.ts";

export interface MachineFacts {
  /** The usage of the fullest disk, as `df` shows it, or undefined if it is unknown. */
  readonly space: { readonly usedPercent: number; readonly freeBytes: number } | undefined;
  /** The release that a restart would run. It is null if the program was replaced by an unknown release. */
  readonly installed: string | null;
  /** How long the main thread has waited for a CPU since its start, or undefined if the kernel does not report it. */
  readonly cpuWaitMs: number | undefined;
}

/** Never rejects. */
export async function readMachineFacts(directories: readonly string[]): Promise<MachineFacts> {
  const disks = await Promise.all(directories.map((path) => readSpace(path).catch(() => undefined)));
  const [space] = disks.filter((disk) => disk !== undefined).sort((a, b) => b.usedPercent - a.usedPercent);
  return {
    space,
    installed: await readInstalledRelease().catch(() => applianceVersion),
    cpuWaitMs: await readCpuWaitMs(),
  };
}

/** The file describes the main thread: nanoseconds on a CPU, nanoseconds in a run queue, and the number of slices. */
async function readCpuWaitMs(): Promise<number | undefined> {
  const waitNs = (await readFile("/proc/self/schedstat", "utf8").catch(() => "")).split(" ")[1];
  return waitNs === undefined ? undefined : Number(waitNs) / 1e6;
}

async function readSpace(path: string): Promise<MachineFacts["space"]> {
  const { blocks, bfree, bavail, bsize } = await statfs(path);
  if (blocks === 0) return undefined;
  const used = blocks - bfree;
  return { usedPercent: Math.floor((100 * used) / (used + bavail)), freeBytes: bavail * bsize };
}

/**
 * A build records its release in a package.json next to its Node binary. The single executable has no such file, so it
 * can only detect that it has been replaced.
 */
async function readInstalledRelease(): Promise<string | null> {
  if (process.getBuiltinModule("node:sea").isSea()) {
    return (await readlink("/proc/self/exe")).endsWith(" (deleted)") ? null : applianceVersion;
  }
  const manifest = JSON.parse(await readFile(join(dirname(process.execPath), "package.json"), "utf8"));
  return typeof manifest.applianceVersion === "string" ? manifest.applianceVersion : applianceVersion;
}
