// A slow suite joins the gate when a change touches its inputs. The suite is a directory with a file `gate-inputs`: one
// git pathspec per line, relative to the repository, and comments after `#`. The directory itself is always an input.
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** @returns its output, or undefined if it failed */
function git(root: string, args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

/**
 * The commit that a change is compared with: `requested`, else the point where HEAD left origin/main, else the parent
 * of HEAD.
 * @returns undefined without such a history, as in a shallow clone
 * @throws {Error} If `requested` is no commit.
 */
export function baseCommit(root: string, requested?: string): string | undefined {
  const commit = (name: string) => git(root, ["rev-parse", "--verify", "--end-of-options", `${name}^{commit}`]);
  if (requested !== undefined) {
    const base = commit(requested);
    if (base === undefined) throw new Error(`Cannot use TEST_BASE=${requested}: expected a commit`);
    return base;
  }
  const fork = git(root, ["merge-base", "HEAD", "origin/main"]);
  return fork !== undefined && fork !== commit("HEAD") ? fork : commit("HEAD~");
}

export function readPathspecs(root: string, suite: string): string[] {
  const lines = readFileSync(join(root, suite, "gate-inputs"), "utf8").split("\n");
  return [suite, ...lines.map((line) => line.replace(/#.*/, "").trim()).filter(Boolean)];
}

/**
 * Directories of the suites whose inputs differ from `base`, uncommitted and new files included. Without a base, all of
 * them.
 */
export function suitesWithChangedInputs(root: string, base: string | undefined): string[] {
  const suites = globSync("{test,scripts}/**/gate-inputs", { cwd: root }).map(dirname).sort();
  if (base === undefined) return suites;
  return suites.filter((suite) => {
    const pathspecs = ["--", ...readPathspecs(root, suite)];
    const changed = git(root, ["diff", "--name-only", base, ...pathspecs]);
    const added = git(root, ["ls-files", "--others", "--exclude-standard", ...pathspecs]);
    return changed !== "" || added !== "";
  });
}
