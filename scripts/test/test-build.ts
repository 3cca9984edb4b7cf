// Tests start built programs: they are what users have, and start five times as fast as the source.
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

const buildInputs = [
  "src",
  "packaging",
  "etc",
  "scripts/build",
  "scripts/build.ts",
  "package.json",
  "package-lock.json",
  "node_modules/.installed-lock-sha256",
];

const isBuilt = (name: string): boolean => name !== "testing" && !name.endsWith(".test.ts");

/** When a file or directory, or anything in it, was last changed. */
function changedMs(path: string): number {
  const stats = statSync(path);
  if (!stats.isDirectory()) return stats.mtimeMs;
  return Math.max(
    stats.mtimeMs,
    ...readdirSync(path)
      .filter(isBuilt)
      .map((name) => changedMs(join(path, name))),
  );
}

function isCurrent(root: string, build: string): boolean {
  const code = join(build, "lib/etcd/etcd.code");
  // The bytecode is saved last.
  if (!existsSync(code) || !existsSync(join(build, "lib/etcd/compile-cache"))) return false;
  const builtMs = statSync(code).mtimeMs;
  return buildInputs.every((path) => changedMs(join(root, path)) < builtMs);
}

/** Builds the programs unless the last build is current. @returns the directory with `bin` and `lib` */
export function buildForTests(root: string): string {
  const build = join(root, "dist/test");
  if (!isCurrent(root, build)) {
    // The build is reused across commits, so a real one would become wrong.
    const args = ["scripts/build.ts", "--out", build, "--commit", "test"];
    execFileSync(process.execPath, args, { cwd: root, stdio: "inherit" });
  }
  return build;
}
