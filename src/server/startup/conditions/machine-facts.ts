// What a member polls on its machine.
import { readFileSync } from "node:fs";
import { readFile, readlink, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { applianceVersion } from "../../../platform/base/index.ts";
import { readFingerprint } from "../../../platform/reload/index.ts";

export interface MachineFacts {
  /** The usage of the fullest disk, as `df` shows it, or undefined if it is unknown. */
  readonly space: { readonly usedPercent: number; readonly freeBytes: number } | undefined;
  /** The release that a restart would run. It is null if the program was replaced by an unknown release. */
  readonly installed: string | null;
  /** How long the main thread has waited for a CPU since its start, or undefined if the kernel does not report it. */
  readonly cpuWaitMs: number | undefined;
  /** See last-backup.ts. */
  readonly backupAtMs?: number | undefined;
}

/** Never rejects. */
export async function readMachineFacts(directories: readonly string[]): Promise<MachineFacts> {
  const disks = await Promise.all(directories.map((path) => readSpace(path).catch(() => undefined)));
  const [space] = disks.filter((disk) => disk !== undefined).sort((a, b) => b.usedPercent - a.usedPercent);
  return {
    space,
    installed: await readInstalledRelease().catch(() => applianceVersion),
    cpuWaitMs: readCpuWaitMs(),
  };
}

/** The file describes the main thread: nanoseconds on a CPU, nanoseconds in a run queue, and the number of slices. */
function readCpuWaitMs(): number | undefined {
  try {
    // /proc never blocks, and the thread pool would cost four wake-ups.
    return Number(readFileSync("/proc/self/schedstat", "utf8").split(" ")[1]) / 1e6;
  } catch {
    return undefined;
  }
}

async function readSpace(path: string): Promise<MachineFacts["space"]> {
  const { blocks, bfree, bavail, bsize } = await statfs(path);
  if (blocks === 0) return undefined;
  const used = blocks - bfree;
  return { usedPercent: Math.floor((100 * used) / (used + bavail)), freeBytes: bavail * bsize };
}

let manifest: { readonly fingerprint: string; readonly release: unknown } | undefined;

/**
 * A build records its release in a package.json next to its Node binary. The single executable has no such file, so it
 * can only detect that it has been replaced.
 */
async function readInstalledRelease(): Promise<string | null> {
  if (process.getBuiltinModule("node:sea").isSea()) {
    return (await readlink("/proc/self/exe")).endsWith(" (deleted)") ? null : applianceVersion;
  }
  const path = join(dirname(process.execPath), "package.json");
  const fingerprint = await readFingerprint(path);
  if (fingerprint !== manifest?.fingerprint) {
    manifest = { fingerprint, release: JSON.parse(await readFile(path, "utf8")).applianceVersion };
  }
  return typeof manifest.release === "string" ? manifest.release : applianceVersion;
}
