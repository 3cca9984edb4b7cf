// Whether a source tree can be released.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Commit, findCommit } from "../build/commit.ts";

const shownChangesMax = 5;

/** @returns the commit to release @throws {Error} with the reason and what to do */
export function checkTree(root: string, version: string): Commit {
  const rejection = (reason: string): Error => new Error(`Cannot release ${version}: ${reason}`);
  const commit = findCommit(root);
  if (commit?.changes === undefined) throw rejection(`${root} is not a clone that git can read; release from a clone`);
  const { changes, hash } = commit;
  if (changes.length > 0) {
    const more = changes.length > shownChangesMax ? ` and ${changes.length - shownChangesMax} more` : "";
    const shown = `${changes.slice(0, shownChangesMax).join(", ")}${more}`;
    throw rejection(`the tree is modified (${shown}); commit or remove the changes`);
  }
  const lines = readFileSync(join(root, "CHANGELOG.md"), "utf8").split("\n");
  if (!lines.some((line) => `${line} `.startsWith(`## ${version} `))) {
    throw rejection(`CHANGELOG.md has no section for it; add one with the heading "## ${version}"`);
  }
  const args = ["rev-parse", "--quiet", "--verify", `refs/tags/v${version}^{commit}`];
  const tagged = spawnSync("git", args, { cwd: root, encoding: "utf8" }).stdout.trim();
  if (tagged !== "" && tagged !== hash) {
    throw rejection(`the tag v${version} is on another commit; check it out, or raise the version in package.json`);
  }
  return commit;
}
