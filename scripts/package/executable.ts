// The single executable: Node with the files of a build's lib/etcd inside. Its main file is src/bin/executable.ts.
import { cp, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { nodeFlags } from "../../src/platform/base/index.ts";
import { bundleFiles } from "../build/bundle-programs.ts";
import { bytecodeSaver, warmUp, warmUpMember } from "../build/warm-up.ts";
import { type Architecture, root } from "./identity.ts";
import { checkPageAlignment } from "./page-alignment.ts";
import type { PlatformParts } from "./platform-parts.ts";
import { requireTools, run } from "./tools.ts";

export interface ExecutableOptions {
  readonly machine: Architecture;
  /** The output of `npm run build`, whose platform-dependent parts are replaced. */
  readonly dist: string;
  readonly parts: PlatformParts;
  /** For intermediate files and the result; it is replaced. */
  readonly work: string;
}

const programNames = ["etcd", "etcdctl", "etcdutl"] as const;

/** @returns the path of the executable @throws {Error} */
export async function buildExecutable(options: ExecutableOptions): Promise<string> {
  const { parts, work } = options;
  const files = join(work, "files");
  await rm(work, { recursive: true, force: true });
  await mkdir(work, { recursive: true });
  await collectFiles(options, files);
  const entryPoints = { main: "src/bin/executable.ts", "run-for-bytecode": "scripts/package/run-for-bytecode.ts" };
  await bundleFiles({ root, entryPoints, outDir: work, plugins: [] });
  await saveBytecode(options, files);
  const found = await readdir(files, { recursive: true, withFileTypes: true });
  const paths = found.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const configuration = {
    // Relative, as the path is stored.
    main: "main.cjs",
    executable: parts.node,
    output: "etcd",
    disableExperimentalSEAWarning: true,
    // Without "--", Node would read --env-file from the program's arguments.
    execArgv: [...nodeFlags, "--"],
    execArgvExtension: "none",
    assets: Object.fromEntries(paths.sort().map((path) => [relative(files, path), path])),
  };
  await writeFile(join(work, "sea.json"), JSON.stringify(configuration));
  await run(process.execPath, ["--build-sea", "sea.json"], { cwd: work });
  if (options.machine.node === "arm64") checkPageAlignment(await readFile(join(work, "etcd")));
  return join(work, "etcd");
}

async function collectFiles({ dist, parts }: ExecutableOptions, files: string): Promise<void> {
  const lib = join(dist, "lib", "etcd");
  // Only a launcher starts etcdctl's smaller bundle.
  const names = (await readdir(lib)).filter((name) => /(?<!-keys)\.(code|cjs)$|^console$/.test(name));
  for (const name of names) await cp(join(lib, name), join(files, name), { recursive: true });
  await cp(parts.classicLevel, join(files, "classic-level.node"));
  await cp(parts.bcrypt, join(files, "bcrypt.node"));
  await cp(parts.crc32, join(files, "crc32.node"));
  await cp(parts.sdNotify, join(files, "node_modules/sd-notify/notify.node"));
}

/** V8 accepts only bytecode of its own architecture, so another machine's Node is emulated. */
function nodeCommand({ machine, parts }: ExecutableOptions): readonly [string, ...string[]] {
  if (machine.node === process.arch) return [parts.node];
  const emulator = `qemu-${machine.rpm}-static`;
  requireTools([emulator]);
  // The libraries are those of the cross compiler.
  return [emulator, "-L", `/usr/${machine.gnu}`, parts.node];
}

/**
 * Bytecode records how the strings in a comparison were stored, which a garbage collection changes: with this young
 * generation there is none. V8 accepts the bytecode without these flags too.
 */
const reproducibleFlags = [
  "--random-seed=1",
  "--predictable",
  "--min-semi-space-size=256",
  "--max-semi-space-size=256",
];

/** With one pool thread and no timers, the same functions run each time. */
async function saveBytecode(options: ExecutableOptions, files: string): Promise<void> {
  const flags = [...nodeFlags, ...reproducibleFlags, "--import", bytecodeSaver];
  const command = [...nodeCommand(options), ...flags, join(options.work, "run-for-bytecode.cjs")] as const;
  const start = (name: string) => ({ command, cwd: files, env: { APPLIANCE_PROGRAM: name, UV_THREADPOOL_SIZE: "1" } });
  await warmUpMember(start("etcd"));
  for (const name of programNames) await warmUp(name, { ...start(name), isReproducible: true });
}
