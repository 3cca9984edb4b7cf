// Installs programs of other projects with micromamba, once, into ~/.cache/etcd-appliance/programs.
// @reads tree
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, open, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { runToSuccess } from "./run-to-success.ts";

const installWithinMs = 10 * 60_000;

export interface Packages {
  readonly name: string;
  /** From conda-forge: `name=version`. */
  readonly conda: readonly string[];
  /** From PyPI, for the Python in `conda`: `name==version`. */
  readonly pip?: readonly string[];
}

export const missingMicromamba = "micromamba is missing from PATH; it installs the programs of this test";

/** @returns the directory of the programs; undefined if they are not in the cache and micromamba is missing */
export async function install(packages: Packages): Promise<string | undefined> {
  const { name, conda, pip = [] } = packages;
  const { XDG_CACHE_HOME: cache = join(homedir(), ".cache") } = process.env;
  const hash = createHash("sha256").update(JSON.stringify(packages)).digest("hex").slice(0, 12);
  const prefix = join(cache, "etcd-appliance", "programs", `${name}-${hash}`);
  const bin = join(prefix, "bin");
  // An environment contains its own path, so it cannot be built elsewhere and renamed when it is complete.
  const marker = join(prefix, "complete");
  if (existsSync(marker)) return bin;
  if (spawnSync("micromamba", ["--version"]).status !== 0) return undefined;

  await withLock(`${prefix}.lock`, async () => {
    if (existsSync(marker)) return;
    await rm(prefix, { recursive: true, force: true });
    const options = { timeoutMs: installWithinMs };
    const channel = ["--override-channels", "--channel", "conda-forge"];
    await runToSuccess(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, ...channel, ...conda], options);
    if (pip.length > 0) await runToSuccess([join(bin, "python"), "-m", "pip", "install", "--quiet", ...pip], options);
    await writeFile(marker, "");
  });
  return bin;
}

/** Test files run in parallel, and one must not delete an environment that another is still installing. */
async function withLock(path: string, work: () => Promise<void>): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const file = await open(path, "w");
  try {
    // The lock belongs to the open file, so it outlives `flock` and ends when this process closes the file or dies.
    const [status] = await once(spawn("flock", ["0"], { stdio: [file.fd, "ignore", "inherit"] }), "exit");
    if (status !== 0) throw new Error(`cannot lock ${path}`);
    await work();
  } finally {
    await file.close();
  }
}
