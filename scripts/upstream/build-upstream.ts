// Upstream etcd, etcdctl and etcdutl of any version from 3.5 on, built by Go from their published modules into a cache
// outside the repository. (The packages of 3.4 cannot be required as modules; Debian has 3.4.)
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** Program to module, below `go.etcd.io/etcd/`. */
const programs = { etcd: "server/v3", etcdctl: "etcdctl/v3", etcdutl: "etcdutl/v3" } as const;

/** Concurrent compilers: few enough that a small machine stays usable. */
const compilersMax = 2;

/** Directory for the Go programs: ETCD_UPSTREAM_CACHE, or a directory of the user's cache. */
export function cacheDirectory(): string {
  const { ETCD_UPSTREAM_CACHE, XDG_CACHE_HOME: cache = join(homedir(), ".cache") } = process.env;
  return ETCD_UPSTREAM_CACHE ?? join(cache, "etcd-appliance", "upstream");
}

/**
 * The toolchain in the go.mod of upstream 3.7.5, which `go` downloads. Its standard library is part of upstream's
 * behaviour: Go 1.27 accepts other certificates, and has other messages for invalid JSON.
 */
export const upstreamToolchain = "go1.26.12";

/** The programs of a version (`3.6.16`) are here once they are built. */
export function upstreamDirectory(version: string): string {
  return join(cacheDirectory(), version);
}

/**
 * Renames a complete build to its directory in the cache. Test files run in parallel, so another process may have built
 * the same meanwhile. Its build is kept, because it may be in use.
 */
export function moveIntoCache(built: string, directory: string): void {
  try {
    renameSync(built, directory);
  } catch (error) {
    if (!existsSync(directory)) throw error;
  }
}

/** @throws {Error} With Go's output, if it fails. */
function go(directory: string, args: readonly string[]): string {
  const env = { ...process.env, GOFLAGS: "-mod=mod", GOTOOLCHAIN: upstreamToolchain };
  const { status, error, stdout, stderr } = spawnSync("go", args, { cwd: directory, env, encoding: "utf8" });
  const command = `go ${args.join(" ")}`;
  if (error !== undefined) {
    throw new Error(
      `Cannot run ${command}: ${error.message}; building upstream etcd requires Go 1.27 or later (https://go.dev/dl) in the PATH`,
    );
  }
  if (status !== 0) {
    throw new Error(`Cannot build upstream etcd: ${command} exited with ${status}: ${stderr}`);
  }
  return stdout;
}

/**
 * Returns the directory with `etcd`, `etcdctl` and `etcdutl` of the version. If needed they are built first, which
 * takes minutes and some hundred megabytes in Go's own caches.
 *
 * @throws {Error} If the version is invalid, Go is missing, or the build fails; the cache is then unchanged.
 */
export function buildUpstream(version: string): string {
  if (!/^3\.([5-9]|\d\d)\.\d+$/.test(version)) {
    throw new Error(`Cannot build upstream etcd ${version}: expected version 3.5.0 or later, such as 3.6.16`);
  }
  return buildOnce(version, (work) => {
    for (const module of Object.values(programs)) {
      go(work, ["get", `go.etcd.io/etcd/${module}@v${version}`]);
    }
    for (const [program, module] of Object.entries(programs)) {
      const target = ["-o", join("built", program), `go.etcd.io/etcd/${module}`];
      go(work, ["build", "-p", String(compilersMax), ...target]);
    }
  });
}

/** Returns the directory with the test program `robustness` and its certificates, `fixtures`. @throws {Error} */
export function buildRobustnessSuite(version: string): string {
  const module = "go.etcd.io/etcd/tests/v3";
  return buildOnce(`robustness-${version}`, (work) => {
    go(work, ["get", `${module}@v${version}`]);
    go(work, ["test", "-c", "-vet=off", "-p", String(compilersMax), "-o", "built/robustness", `${module}/robustness`]);
    const source = go(work, ["list", "-m", "-f", "{{.Dir}}", module]).trim();
    // A copied directory would be read-only, like Go's module cache.
    mkdirSync(join(work, "built/fixtures"));
    cpSync(join(source, "fixtures"), join(work, "built/fixtures"), { recursive: true });
  });
}

/** Unless the cache has `name`, runs `build` in an empty Go module, and keeps its directory `built` under that name. */
function buildOnce(name: string, build: (work: string) => void): string {
  const directory = upstreamDirectory(name);
  if (existsSync(directory)) return directory;
  console.error(`building upstream etcd ${name} into ${directory} ...`);
  mkdirSync(cacheDirectory(), { recursive: true });
  const work = mkdtempSync(join(cacheDirectory(), `building-${name}-`));
  try {
    // `go install <package>@<version>` rejects modules with `replace`, as etcd's are; as dependencies they are
    // accepted.
    writeFileSync(join(work, "go.mod"), "module official\n");
    build(work);
    moveIntoCache(join(work, "built"), directory);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return directory;
}
