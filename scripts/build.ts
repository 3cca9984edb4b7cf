// `npm run build -- [--out <dir>] [--commit <label>] [--source-maps <dir>]`: programs that run from any directory
// without npm, as packages install them. They report the commit of the tree, unless --commit gives another label.
//
//   dist/bin/etcd                      execs the program (same process id): build/launcher.ts
//   dist/lib/etcd/node                 the Node that this was built and tested with
//   dist/lib/etcd/etcd.js              runs etcd.code, all code of the program in one file: build/bundle-programs.ts
//   dist/lib/etcd/grpc-js.cjs          a library for the few commands that need it
//   dist/lib/etcd/console/             the page of the console
//   dist/lib/etcd/classic-level.node   LevelDB for this platform
//   dist/lib/etcd/bcrypt.node          bcrypt for this platform
//   dist/lib/etcd/crc32.node           CRC-32C for this platform
//   dist/lib/etcd/node_modules/sd-notify   only if its native module could be compiled
//   dist/lib/etcd/compile-cache        V8's bytecode of the programs: build/warm-up.ts
//   dist/lib/etcd/THIRD-PARTY-LICENSES
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, copyFile, link, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { build as bundle, type Metafile, type Plugin } from "esbuild";
import { applianceVersion } from "../src/platform/base/version.ts";
import { bundlePrograms } from "./build/bundle-programs.ts";
import { findBundledPackages, writeLicenses } from "./build/bundled-packages.ts";
import { commitInside, findCommit, formatCommit } from "./build/commit.ts";
import { bundleConsolePage } from "./build/console-page.ts";
import { launcher } from "./build/launcher.ts";
import { moveSourceMaps } from "./build/source-maps.ts";
import { threadCodeFiles } from "./build/threads.ts";
import { throughLauncher, warmUp, warmUpMember } from "./build/warm-up.ts";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const packages = join(root, "node_modules");
const programs = ["etcd", "etcdctl", "etcdutl"];

/** The native modules find their binaries next to the code. */
const nativeModules: Plugin = {
  name: "native-modules",
  setup({ onLoad, onResolve }) {
    onLoad({ filter: /classic-level\/binding\.js$/ }, () => ({
      contents: 'module.exports = require("./classic-level.node");',
      loader: "js",
    }));
    onResolve({ filter: /^node-gyp-build$/ }, ({ importer }) =>
      importer.endsWith("/bcrypt/bcrypt.js") ? { path: "bcrypt", namespace: "addon" } : undefined,
    );
    onLoad({ filter: /^bcrypt$/, namespace: "addon" }, () => ({
      contents: 'module.exports = () => require("./bcrypt.node");',
    }));
    onLoad({ filter: /@node-rs\/crc32\/index\.js$/ }, () => ({
      contents: 'module.exports = require("./crc32.node");',
    }));
    onResolve({ filter: /\.node$/ }, ({ path }) => ({ path, external: true }));
  },
};

/** Embeds the file that the sources read from the repository. */
const shippedConfInside: Plugin = {
  name: "shipped-conf-inside",
  setup({ onLoad }) {
    onLoad({ filter: /\/admin\/settings\/shipped-conf\.ts$/ }, async () => {
      const conf = await readFile(join(root, "etc", "etcd.conf"), "utf8");
      return { contents: `export const shippedConf = () => ${JSON.stringify(conf)};`, loader: "js" };
    });
  },
};

/**
 * Embeds what threads run: `x-code.ts` exports the code of `x-work.ts` as `xCode`. See
 * `server/limits-file/limits-code.ts`.
 * @param metafiles receives one for each thread
 */
const threadCodeInside = (metafiles: Metafile[], plugins: Plugin[]): Plugin => ({
  name: "thread-code-inside",
  setup({ onLoad }) {
    onLoad({ filter: threadCodeFiles }, async ({ path }) => {
      const { outputFiles, metafile } = await bundle({
        absWorkingDir: root,
        entryPoints: [path.replace(/-code\.ts$/, "-work.ts")],
        bundle: true,
        minify: true,
        write: false,
        platform: "node",
        format: "cjs",
        legalComments: "none",
        metafile: true,
        plugins,
        // Embedded code has no location. Only code that is dropped as unused may ask for it.
        define: { "import.meta.url": "missingThreadUrl" },
      });
      if (outputFiles[0]!.text.includes("missingThreadUrl"))
        throw new Error(`The thread of ${path} uses import.meta.url`);
      metafiles.push(metafile);
      const name = basename(path, "-code.ts");
      const code = JSON.stringify(outputFiles[0]!.text);
      return { contents: `export const ${name}Code = ${code};`, loader: "js" };
    });
  },
});

/** Hard links where possible: the binary has 150 MB. */
async function linkOrCopy(from: string, to: string): Promise<void> {
  await link(from, to).catch(() => copyFile(from, to));
}

function shippedNode(): string {
  const shipped = join(packages, `node-linux-${process.arch}`, "bin", "node");
  return existsSync(shipped) ? shipped : process.execPath;
}

/** LevelDB as its package ships it for glibc. @param arch in Node's notation */
export function prebuiltClassicLevel(arch: string): string {
  const file = arch === "arm64" ? "classic-level.armv8.node" : "classic-level.node";
  return join(packages, "classic-level", "prebuilds", `linux-${arch}`, file);
}

/** Like `prebuiltClassicLevel`. */
export function prebuiltBcrypt(arch: string): string {
  return join(packages, "bcrypt", "prebuilds", `linux-${arch}`, "bcrypt.glibc.node");
}

/** npm installs this package only for the machine's own architecture. */
export const crcPackage = (arch: string): string => `@node-rs/crc32-linux-${arch}-gnu`;

/** @param directory that of `crcPackage` */
export function prebuiltCrc(arch: string, directory = join(packages, crcPackage(arch))): string {
  return join(directory, `crc32.linux-${arch}-gnu.node`);
}

/** Whether the shipped Node can load the module, which fails if it was compiled for another one. */
export function isLoadable(module: string): boolean {
  const script = "process.dlopen({ exports: {} }, process.argv[1])";
  return spawnSync(shippedNode(), ["-e", script, module], { stdio: "ignore" }).status === 0;
}

/** What to do about a missing sd-notify. */
export const sdNotifyInstallHint =
  'run "apt install build-essential python3 libsystemd-dev", and then "npm run package" or "npm install"';

const withoutSdNotify = `built without sd-notify, which cannot be compiled here. This matters only for systemd units with Type=notify:
etcd cannot report readiness, status or watchdog messages, so their start times out.
To get it, ${sdNotifyInstallHint}`;

/**
 * The module that talks to systemd; undefined if it cannot be compiled. If the dependencies were installed with another
 * Node, it is compiled again.
 */
export function compiledSdNotify(root = dirname(packages)): string | undefined {
  const directory = join(root, "node_modules", "sd-notify");
  const compiled = join(directory, "build", "Release", "notify.node");
  if (existsSync(compiled) && isLoadable(compiled)) return compiled;
  if (!existsSync(directory)) return undefined;
  console.error("Compiling sd-notify for the shipped Node ...");
  const env = { ...process.env, npm_config_nodedir: dirname(dirname(shippedNode())) };
  const { status } = spawnSync("npm", ["rebuild", "sd-notify"], { cwd: root, env, stdio: "ignore" });
  return status === 0 && existsSync(compiled) && isLoadable(compiled) ? compiled : undefined;
}

async function placeNativeParts(lib: string): Promise<void> {
  await linkOrCopy(shippedNode(), join(lib, "node"));
  await copyFile(prebuiltClassicLevel(process.arch), join(lib, "classic-level.node"));
  await copyFile(prebuiltBcrypt(process.arch), join(lib, "bcrypt.node"));
  await copyFile(prebuiltCrc(process.arch), join(lib, "crc32.node"));
  const compiled = compiledSdNotify();
  if (compiled === undefined) {
    console.warn(withoutSdNotify);
    return;
  }
  const target = join(lib, "node_modules", "sd-notify");
  await mkdir(target, { recursive: true });
  await copyFile(compiled, join(target, "notify.node"));
  const manifest = { name: "sd-notify", license: "MIT", main: "notify.node" };
  await writeFile(join(target, "package.json"), `${JSON.stringify(manifest)}\n`);
}

export interface BuildOptions {
  /** Its `bin` and `lib` are replaced; anything else in it, such as packages, is kept. */
  readonly outDir: string;
  /** Program name to source file. */
  readonly entryPoints: Readonly<Record<string, string>>;
  /** What the programs report as their commit. @default that of the tree */
  readonly commit?: string | undefined;
  /** Receives the source maps. @default none are made */
  readonly mapsDir?: string | undefined;
}

/**
 * Builds next to the target and swaps at the end, so that a failed build keeps the last good one.
 * @returns the bundled npm packages, by their keys in package-lock.json
 */
export async function buildPrograms(options: BuildOptions): Promise<string[]> {
  const outDir = resolve(options.outDir);
  const staging = `${outDir}.new`;
  await rm(staging, { recursive: true, force: true });
  const lib = join(staging, "lib", "etcd");
  const bin = join(staging, "bin");
  await mkdir(lib, { recursive: true });
  await mkdir(bin);
  const { entryPoints, mapsDir, commit = formatCommit(findCommit(root)) } = options;
  const threads: Metafile[] = [];
  const ownCommit = commitInside(commit);
  const plugins = [nativeModules, shippedConfInside, threadCodeInside(threads, [ownCommit]), ownCommit];
  const metafiles = [
    ...(await bundlePrograms({ root, entryPoints, outDir: lib, plugins, hasSourceMaps: mapsDir !== undefined })),
    await bundleConsolePage(join(lib, "console")),
  ];
  if (mapsDir !== undefined) await moveSourceMaps({ root, from: lib, to: mapsDir });
  await placeNativeParts(lib);
  const bundled = findBundledPackages([...metafiles, ...threads]);
  await writeLicenses(lib, [...bundled, "node_modules/sd-notify", `node_modules/node-linux-${process.arch}`]);
  // A running member reads the release here to notice an upgrade.
  await writeFile(join(lib, "package.json"), `${JSON.stringify({ type: "commonjs", applianceVersion })}\n`);
  for (const program of Object.keys(entryPoints)) {
    await writeFile(join(bin, program), launcher(program, join(outDir, "lib", "etcd")));
    await chmod(join(bin, program), 0o755);
  }
  await mkdir(outDir, { recursive: true });
  for (const name of ["bin", "lib"]) {
    await rm(join(outDir, name), { recursive: true, force: true });
    await rename(join(staging, name), join(outDir, name));
  }
  await rm(staging, { recursive: true });
  for (const program of Object.keys(entryPoints)) {
    await warmUp(program, throughLauncher(join(outDir, "bin", program)));
  }
  return bundled;
}

/** Builds all programs of this repository. @returns their names, and the result of `buildPrograms` */
export async function buildFromSource(
  outDir: string,
  options: Pick<BuildOptions, "commit" | "mapsDir"> = {},
): Promise<{ names: string[]; bundled: string[] }> {
  const sources = programs.map((name) => [name, join(root, "src", "bin", `${name}.ts`)] as const);
  const entryPoints = Object.fromEntries(sources.filter(([, source]) => existsSync(source)));
  if (entryPoints.etcd === undefined) throw new Error("Cannot build: src/bin/etcd.ts is missing");
  const bundled = await buildPrograms({ ...options, outDir, entryPoints });
  await warmUpMember(throughLauncher(join(resolve(outDir), "bin", "etcd")));
  return { names: Object.keys(entryPoints), bundled };
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      out: { type: "string", default: join(root, "dist") },
      commit: { type: "string" },
      "source-maps": { type: "string" },
    },
  });
  const { names } = await buildFromSource(values.out, { commit: values.commit, mapsDir: values["source-maps"] });
  const built = names.map((name) => relative(root, join(values.out, "bin", name)));
  console.log(`built ${built.join(", ")}`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await main();
