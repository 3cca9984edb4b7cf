// The directory of a release appears only when it is complete: it is filled inside `<directory>.partial`, then renamed.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream, existsSync, realpathSync, statSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import type { SigningKey } from "./signing-key.ts";

export interface Staging {
  /** Its files become the release. */
  readonly outDir: string;
  /** For intermediate files. */
  readonly work: string;
}

export async function hashFile(path: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest("hex");
}

/** The lock is an abstract socket, which the kernel releases however the process exits. */
async function lockTree(root: string): Promise<Server> {
  const name = createHash("sha256").update(realpathSync(root)).digest("hex");
  const lock = createServer().listen(`\0etcd-appliance-release-${name}`);
  await once(lock, "listening").catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== "EADDRINUSE") throw cause;
    throw new Error(`Cannot release: another release is being built in ${root}; wait for it`, { cause });
  });
  return lock;
}

interface Destination {
  readonly root: string;
  readonly target: string;
  /** Signs SHA256SUMS. */
  readonly key?: SigningKey | undefined;
}

/**
 * Creates `target` with the files that `fill` writes, and SHA256SUMS. One release at a time is built from `root`, as
 * npm builds its package inside that tree.
 * @throws {Error} if `target` has files; it is never replaced
 */
export async function writeRelease(
  { root, target, key }: Destination,
  fill: (staging: Staging) => Promise<void>,
): Promise<void> {
  if (existsSync(target) && (await readdir(target)).length > 0) {
    throw new Error(`Cannot release into ${target}: it is not empty; remove it, or choose another with --out`);
  }
  const lock = await lockTree(root);
  const partial = `${target}.partial`;
  try {
    await rm(partial, { recursive: true, force: true });
    await mkdir(partial, { recursive: true });
    // A new name, since tools that an interrupted run has started may still be writing.
    const work = await mkdtemp(join(partial, "run-"));
    const outDir = join(work, "release");
    await mkdir(outDir);
    await fill({ outDir, work });
    const entries = await readdir(outDir, { recursive: true });
    const names = entries.filter((name) => statSync(join(outDir, name)).isFile()).sort();
    const sums = await Promise.all(names.map(async (name) => `${await hashFile(join(outDir, name))}  ${name}\n`));
    await writeFile(join(outDir, "SHA256SUMS"), sums.join(""));
    await key?.signDetached(join(outDir, "SHA256SUMS"));
    await rename(outDir, target);
  } finally {
    lock.close();
    await rm(partial, { recursive: true, force: true });
  }
}
