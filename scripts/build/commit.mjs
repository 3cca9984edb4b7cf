// Finds the commit of a source tree, and embeds it in the programs. Plain JavaScript, as the npm package is built on
// any Node.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Fixed, as Git's own abbreviation depends on the clone. */
const shownDigits = 12;

function git(root, args) {
  const { status, stdout } = spawnSync("git", ["--no-optional-locks", ...args], { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout : undefined;
}

function parseCommit(text, changes) {
  const [, hash, epoch] = /^([0-9a-f]{40,}) (\d+)$/m.exec(text ?? "") ?? [];
  return hash === undefined ? undefined : { hash, epoch: Number(epoch), changes };
}

export function findCommit(root) {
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

export function formatCommit(commit) {
  if (commit === undefined) return "unknown";
  return `${commit.hash.slice(0, shownDigits)}${commit.changes?.length > 0 ? "-modified" : ""}`;
}

export function commitInside(label) {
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
