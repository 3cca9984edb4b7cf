// Finds the commit of a source tree, and embeds it in the programs.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";

export interface Commit {
  readonly hash: string;
  /** Seconds since 1970. */
  readonly epoch: number;
  /** Modified and untracked paths; undefined for a source archive, where they cannot be detected. */
  readonly changes: readonly string[] | undefined;
}

/** Fixed, as Git's own abbreviation depends on the clone. */
const shownDigits = 12;

function git(root: string, args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", ["--no-optional-locks", ...args], { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout : undefined;
}

function parseCommit(text: string | undefined, changes: Commit["changes"]): Commit | undefined {
  const [, hash, epoch] = /^([0-9a-f]{40,}) (\d+)$/m.exec(text ?? "") ?? [];
  return hash === undefined ? undefined : { hash, epoch: Number(epoch), changes };
}

/** From Git, or from the file that `git archive` fills in. Undefined if neither has it. */
export function findCommit(root: string): Commit | undefined {
  // Without this check, Git would report the repository that an unpacked archive happens to be in.
  if (!existsSync(join(root, ".git"))) {
    const file = join(root, "packaging", "archived-commit");
    return existsSync(file) ? parseCommit(readFileSync(file, "utf8"), undefined) : undefined;
  }
  const status = git(root, ["status", "--porcelain", "--untracked-files=normal"]);
  if (status === undefined) return undefined;
  const changes = status.split("\n").flatMap((line) => (line === "" ? [] : [line.slice(3)]));
  return parseCommit(git(root, ["log", "-1", "--format=%H %ct"]), changes);
}

/** As the programs print it: `0123456789ab`, `0123456789ab-modified` or `unknown`. */
export function formatCommit(commit: Commit | undefined): string {
  if (commit === undefined) return "unknown";
  return `${commit.hash.slice(0, shownDigits)}${commit.changes?.length ? "-modified" : ""}`;
}

/** Replaces src/platform/base/commit.ts. */
export function commitInside(label: string): Plugin {
  return {
    name: "commit-inside",
    setup({ onLoad }) {
      onLoad({ filter: /\/platform\/base\/commit\.ts$/ }, () => ({
        contents: `export const applianceCommit = ${JSON.stringify(label)};`,
        loader: "js",
      }));
    },
  };
}
