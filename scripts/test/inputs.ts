// The inputs of a check, and their hash, under which its result is kept.
//
// Every check depends on the base: all files that Git does not ignore, except the manual, the test files, the tests of
// the packages and the differences from the previous release. It runs in a copy that has only the base and what it
// declares, so an undeclared read fails.
import { execFileSync, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, globSync, lstatSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { availableParallelism, cpus, release } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { listTestCode } from "./weight.ts";

const outsideBase = /^docs\/|^[^/]*\.md$|\.test\.ts$|^test\/(appliance|previous-release)\//;

/**
 * The variables that a recorded check gets: where programs and caches are, and how to reach the registries. Others,
 * such as DURABILITY_ROUNDS, could make it test less than its record says.
 */
const passedVariables = new RegExp(
  "^(PATH|HOME|TMPDIR|LANG|CI|TEST_SEED|XDG_CACHE_HOME|ETCD_UPSTREAM_CACHE|JAVA_HOME|PYENV_ROOT" +
    "|GO(ROOT|PATH|PROXY|FLAGS|SUMDB|NOSUMDB|PRIVATE|TOOLCHAIN|CACHE|MODCACHE)|(PIP|MAVEN|MAMBA|CONDA)_\\w+" +
    "|(HTTPS?|NO)_PROXY|npm_config_(registry|proxy|https_proxy|noproxy|cafile)" +
    "|SSL_CERT_(FILE|DIR)|NODE_EXTRA_CA_CERTS|(CURL|REQUESTS)_CA_BUNDLE|GIT_SSL_CAINFO)$",
  "i",
);

/** Programs that tests may take from PATH, and that need not come from a Debian package. */
const tools = ["etcd", "etcdctl", "etcdutl", "node", "npm", "go", "java", "mvn", "python3", "micromamba"];

export function removeUnlistedVariables(env: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(env)) if (!passedVariables.test(name)) delete env[name];
}

export const hashParts = (...parts: readonly unknown[]): string => hash("sha256", JSON.stringify(parts));

/** Covers the paths, which files are executable, and the contents. */
export function hashFiles(root: string, paths: readonly string[]): string {
  const describe = (path: string): unknown => {
    const stats = lstatSync(join(root, path), { throwIfNoEntry: false });
    if (stats?.isSymbolicLink()) return readlinkSync(join(root, path));
    return stats?.isFile() && [stats.mode & 0o100, hash("sha256", readFileSync(join(root, path)))];
  };
  return hashParts(paths.toSorted().map((path) => [path, describe(path)]));
}

/** The files of the tree, with uncommitted changes. */
export function listTree(root: string): { readonly base: string[]; readonly others: string[] } {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const paths = execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 1 << 26 })
    .split("\0")
    .filter((path) => path !== "" && lstatSync(join(root, path), { throwIfNoEntry: false }) !== undefined);
  const { base = [], others = [] } = Object.groupBy(paths, (path) => (outsideBase.test(path) ? "others" : "base"));
  return { base, others };
}

export function hashDependencies(root: string): string {
  const paths = globSync(["node_modules/**", "node_modules/.bin/*"], { cwd: root });
  return hashFiles(root, paths);
}

/**
 * What a test file reads besides the base: itself, the tests that it imports, and the paths in lines `// @reads <path>`
 * of its code and helpers. The path `tree` stands for the whole commit, with its history.
 */
export function listTestInputs(root: string, file: string): string[] {
  const paths = listTestCode(root, file).flatMap(({ path, text }) => [
    ...(outsideBase.test(path) ? [path] : []),
    ...text.matchAll(/^\/\/ @reads (\S+)$/gm).map(([, declared]) => declared!),
  ]);
  return [...new Set(paths)];
}

/** The hardware, the system's packages, the tools and upstream's programs, and the variables. */
export function hashMachine(env: NodeJS.ProcessEnv): string {
  const upstream = env.ETCD_UPSTREAM === undefined ? [] : [dirname(env.ETCD_UPSTREAM)];
  const directories = [...upstream, ...(env.PATH ?? "").split(delimiter)];
  const programs = directories.flatMap((directory) => tools.map((name) => join(directory, name))).filter(existsSync);
  return hashParts(
    [process.arch, cpus()[0]?.model, availableParallelism(), release(), process.getuid!()],
    spawnSync("dpkg-query", ["--show"], { encoding: "utf8" }).stdout,
    hashFiles("/", [...new Set(programs.map((path) => realpathSync(path)))]),
    Object.entries(env).sort(),
  );
}
