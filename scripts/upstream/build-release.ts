// Released versions of the appliance, built from this repository's history into the cache that has the upstream
// programs.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheDirectory, moveIntoCache } from "./build-upstream.ts";

/** A test may run in a copy of the sources, which has no history. */
const root = process.env.APPLIANCE_HISTORY ?? join(import.meta.dirname, "../..");
const run = promisify(execFile);

/** Release 1.4.0, the only one from which a running cluster is upgraded. */
export const previousReleaseCommit = "5e8b66cf";

/**
 * Returns the path of the release's `etcd`. The first call installs its dependencies and builds it, which takes about a
 * minute.
 * @throws {Error} If the commit is missing, as in a shallow clone, or the build fails; the cache is then unchanged.
 */
export async function buildRelease(commit: string): Promise<string> {
  const directory = join(cacheDirectory(), `appliance-${commit}`);
  if (!existsSync(directory)) {
    await mkdir(cacheDirectory(), { recursive: true });
    const work = await mkdtemp(join(cacheDirectory(), `building-${commit}-`));
    try {
      const archive = join(work, "source.tar");
      await run("git", ["archive", "--output", archive, commit], { cwd: root });
      await run("tar", ["--extract", "--file", archive], { cwd: work });
      await run("npm", ["run", "build"], { cwd: work });
      moveIntoCache(join(work, "dist"), directory);
    } finally {
      await rm(work, { recursive: true, force: true });
    }
  }
  return join(directory, "bin/etcd");
}
