// A small Git repository for the tests of commits and releases.
import { execFileSync } from "node:child_process";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { root } from "../package/identity.ts";

/** It has one commit, with a changelog for 1.2.3. `git` returns the trimmed output. */
export async function createRepository(t: TestContext): Promise<{ path: string; git(...args: string[]): string }> {
  const path = await temporaryDirectory(t);
  const date = "1700000000 +0000";
  const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: "1", GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date };
  const user = ["-c", "user.name=t", "-c", "user.email=t@example.com"];
  const git = (...args: string[]) =>
    execFileSync("git", [...user, ...args], { cwd: path, env })
      .toString()
      .trim();
  await mkdir(join(path, "packaging"));
  await copyFile(join(root, ".gitattributes"), join(path, ".gitattributes"));
  await writeFile(join(path, "packaging/archived-commit"), "$Format:%H %ct$\n");
  await writeFile(join(path, "CHANGELOG.md"), "# Changelog\n\n## 1.2.3\n\n- A change.\n");
  git("init", "--quiet", "--initial-branch=main");
  git("add", "--all");
  git("commit", "--quiet", "--message=first");
  return { path, git };
}
