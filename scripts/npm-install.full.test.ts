// The repository and the client's package as dependencies: npm installs them from a tarball and from git, in clean
// directories outside the checkout.
// @reads tree

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, cp, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { build } from "esbuild";
import * as library from "../src/client/library/index.ts";
import { reservePort } from "../src/platform/base/testing/reserve-port.ts";
import { temporaryDirectory } from "../test/support/temporary-directory.ts";
import { identity } from "./package/identity.ts";
import { packClient } from "./release/pack-client.ts";

const root = join(import.meta.dirname, "..");
const programs = ["etcd", "etcdctl", "etcdutl"];
/** Of the console's page, besides its scripts. */
const consoleFiles = ["icon.svg", "index.html", "main.css"];
/** Uses the machine's npm cache before the registry. */
const quick = ["--prefer-offline", "--no-audit", "--no-fund", "--loglevel=error"];

interface Manifest {
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies: Readonly<Record<string, string>>;
}

interface Place {
  readonly cwd: string;
  /** Put first in PATH. */
  readonly path?: string;
}

async function run(place: Place, ...command: readonly [string, ...string[]]): Promise<string> {
  const [program, ...args] = command;
  const { stdout } = await promisify(execFile)(program, args, { cwd: place.cwd, env: environment(place) });
  return stdout;
}

function environment({ path = "" }: Place): NodeJS.ProcessEnv {
  return { ...process.env, PATH: [path, process.env.PATH].join(delimiter) };
}

async function cleanDirectory(parent: string, name: string): Promise<string> {
  const directory = join(parent, name);
  await mkdir(directory);
  await writeFile(join(directory, "package.json"), '{ "private": true }\n');
  return directory;
}

/** A fake Node that reports a version that is too old. */
async function oldNode(parent: string): Promise<string> {
  const directory = join(parent, "old-node");
  await mkdir(directory);
  await writeFile(join(directory, "node"), "#!/bin/sh\necho v20.0.0\n");
  await chmod(join(directory, "node"), 0o755);
  return directory;
}

/** Every command prints its version, and the server serves a client of the same package. */
async function assertWorking(place: Place): Promise<string> {
  const bin = join(place.cwd, "node_modules", ".bin");
  const version = await run(place, join(bin, "etcd"), "--version");
  assert.match(version, /^etcd Version: 3\.\d+\.\d+$/m);
  assert.match(await run(place, join(bin, "etcdutl"), "version"), /^etcdutl version: 3\./);
  const [client, peer] = [await reservePort(), await reservePort()].map((n) => `http://127.0.0.1:${n}`);
  // Large enough to be parsed in a worker thread.
  const limits = join(place.cwd, "limits.yaml");
  await writeFile(limits, `${"# comment\n".repeat(10_000)}default:\n  watches: 1000\n`);
  const flags = [
    "--limits-file",
    limits,
    "--io-threads=1",
    "--listen-client-urls",
    client!,
    "--advertise-client-urls",
    client!,
    "--listen-peer-urls",
    peer!,
    "--initial-advertise-peer-urls",
    peer!,
    "--initial-cluster",
    `default=${peer}`,
    "--data-dir",
    join(place.cwd, "data"),
  ];
  const server = spawn(join(bin, "etcd"), flags, { env: environment(place), stdio: "ignore" });
  const exited = once(server, "exit");
  try {
    const put = [join(bin, "etcdctl"), "--endpoints", client!, "--command-timeout=60s", "put"];
    assert.equal(await run(place, ...(put as [string, ...string[]]), "key", "value"), "OK\n");
  } finally {
    server.kill();
    await exited;
  }
  return /^Node Version: (.*)$/m.exec(version)?.[1] ?? "";
}

/** A project imports the library with types, which need nothing that the package does not bring. */
async function assertUsable(place: Place): Promise<void> {
  await cp(join(root, "test/client/library/project"), place.cwd, { recursive: true });
  await writeFile(join(place.cwd, "package.json"), '{ "private": true, "type": "module" }\n');
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  await run(place, process.execPath, compiler);
  // Without the types of Node, those of browsers have what the library needs.
  const browsers = ["--types", "", "--lib", "es2022,dom", "--noEmit"];
  await run(place, process.execPath, compiler, ...browsers);
  const printed = await run(place, process.execPath, join("built", "main.js"));
  assert.deepEqual(printed.trim().split("\n"), ["stored 5", "seen 5", "locked 42", "refused FUTURE_REVISION useless"]);
  assert.equal(await run(place, process.execPath, join("built", "common.cjs")), "closed\n");
}

/** Installs only the client, with the machine's own Node, and uses it with a member of the appliance in `appliance`. */
async function assertClientAlone(cwd: string, { source, appliance }: { source: string; appliance: string }) {
  await run({ cwd }, "npm", "install", ...quick, "--engine-strict", source);
  const installed = (await readdir(join(cwd, "node_modules"))).filter((name) => !name.startsWith("."));
  assert.deepEqual(installed, ["etcd-appliance-client"]);
  const kibibytes = Number.parseInt(await run({ cwd }, "du", "-sk", "--apparent-size", "node_modules"), 10);
  assert.ok(kibibytes < 3_000, `${kibibytes} KiB`);
  await cp(join(root, "test/client/library/project"), cwd, { recursive: true });
  await writeFile(join(cwd, "package.json"), '{ "private": true, "type": "module" }\n');
  const testing = join(appliance, "node_modules/etcd-appliance/dist/npm/lib/testing.js");
  const types = JSON.stringify(join(dirname(testing), "../types/client/test-member/index.js"));
  await writeFile(join(cwd, "testing.d.ts"), `export * from ${types};`);
  await mkdir(join(cwd, "built"));
  await writeFile(join(cwd, "built", "testing.js"), `export * from ${JSON.stringify(testing)};`);
  for (const name of ["main.ts", "common.cts"]) {
    const text = (await readFile(join(cwd, name), "utf8")).replace("etcd-appliance/testing", "./testing.js");
    await writeFile(join(cwd, name), text.replace("etcd-appliance/client", "etcd-appliance-client"));
  }
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  await run({ cwd }, process.execPath, compiler, "--types", "", "--lib", "es2022,dom");
  assert.match(await run({ cwd }, "node", "built/main.js"), /^stored 5\nseen 5\nlocked 42\nrefused FUTURE_REVISION/);
  assert.equal(await run({ cwd }, "node", "built/common.cjs"), "closed\n");
  await build({ absWorkingDir: cwd, entryPoints: ["common.cts"], outfile: "one.cjs", bundle: true, platform: "node" });
  assert.equal(await run({ cwd }, "node", "one.cjs"), "closed\n");
}

test("tarballs contain the programs, which run on the machine's own Node, and the library", async (t) => {
  const parent = await temporaryDirectory(t);
  await run({ cwd: root }, "npm", "pack", "--loglevel=error", "--pack-destination", parent);
  const tarball = (await readdir(parent)).find((name) => name.endsWith(".tgz"));
  const cwd = await cleanDirectory(parent, "project");
  const archive = join(parent, tarball!);
  await run({ cwd }, "npm", "install", ...quick, "--omit=optional", archive);
  const installed = join(cwd, "node_modules", "etcd-appliance");
  const files = await readdir(installed, { recursive: true, withFileTypes: true });
  const extra = files.filter((file) => file.isFile() && !/\.(js|d\.ts)$/.test(file.name));
  assert.deepEqual(
    extra.map(({ name }) => name).sort(),
    [
      "LICENSE",
      "README.md",
      "THIRD-PARTY-LICENSES",
      "etcd.conf",
      "package.json",
      "member.cjs",
      "member.code",
      "save-bytecode.mjs",
      ...programs,
      ...consoleFiles,
    ].sort(),
  );
  assert.equal(await assertWorking({ cwd, path: dirname(process.execPath) }), process.version);
  await assertUsable({ cwd });

  const pack = async (name: string) => {
    const outDir = await cleanDirectory(parent, name);
    return packClient({ outDir, work: outDir, epoch: 1_000_000_000 });
  };
  const client = await pack("release");
  await t.test("the client's archive and bundle are reproducible", async () => {
    const again = await pack("again");
    for (const kind of ["archive", "bundle"] as const) {
      assert.ok((await readFile(client[kind])).equals(await readFile(again[kind])), kind);
    }
  });
  await t.test("the client alone, from its archive", async () => {
    await assertClientAlone(await cleanDirectory(parent, "archive"), { source: client.archive, appliance: cwd });
  });
  await t.test("the client alone, from a git URL", async () => {
    const [tag, repository] = [`client-${identity.version}`, await cleanDirectory(parent, "repository")];
    const git = (...args: string[]) => run({ cwd: repository }, "git", ...args);
    await git("init", "--quiet");
    await git("-c", "user.name=t", "-c", "user.email=t@localhost", "commit", "--allow-empty", "--message", "other");
    await git("fetch", client.bundle, "tag", tag);
    const source = `git+file://${repository}#${tag}`;
    await assertClientAlone(await cleanDirectory(parent, "git"), { source, appliance: cwd });
  });
  await t.test("a program with both packages gets the same classes from them", async () => {
    const cwd = await cleanDirectory(parent, "both");
    await run({ cwd }, "npm", "install", ...quick, "--omit=optional", archive, client.archive);
    const program = `import * as a from "etcd-appliance/client"; import * as b from "etcd-appliance-client";
      console.log(Object.keys(a).filter((name) => a[name] !== undefined && a[name] === b[name]).join());`;
    assert.equal(await run({ cwd }, "node", "--input-type=module", "-e", program), `${Object.keys(library).join()}\n`);
  });
});

test("an installation from git builds the programs, and brings a Node if the machine's is too old", async (t) => {
  const parent = await temporaryDirectory(t);
  const source = join(parent, "source");
  const files = (await run({ cwd: root }, "git", "ls-files", "-z")).split("\0").filter(Boolean);
  for (const file of files.filter((name) => !/^(bench|docs|test|package-lock)\b/.test(name))) {
    await cp(join(root, file), join(source, file));
  }
  const manifest = JSON.parse(await readFile(join(root, "package.json"), "utf8")) as Manifest;
  // Development dependencies take minutes to install, and only these are needed to build.
  const isForBuilding = /^(diff|esbuild|typescript|preact|uplot|@codemirror\/.*|@lezer\/.*)$/;
  const needed = Object.entries(manifest.devDependencies).filter(([name]) => isForBuilding.test(name));
  const building = { ...manifest, devDependencies: Object.fromEntries(needed) };
  await writeFile(join(source, "package.json"), JSON.stringify(building));
  const git = (...args: string[]) =>
    run({ cwd: source }, "git", "-c", "user.name=t", "-c", "user.email=t@localhost", ...args);
  await git("init", "--quiet");
  await git("add", "--all");
  await git("commit", "--quiet", "--message", "all");
  const cwd = await cleanDirectory(parent, "project");
  await run({ cwd }, "npm", "install", ...quick, `git+file://${source}`);
  const commit = (await git("rev-parse", "HEAD")).slice(0, 12);
  assert.match(await run({ cwd }, "node_modules/.bin/etcd", "--version"), new RegExp(`^Git SHA: ${commit}$`, "m"));
  const shipped = manifest.optionalDependencies[`node-linux-${process.arch}`];
  assert.equal(await assertWorking({ cwd, path: await oldNode(parent) }), `v${shipped}`);
  await assertUsable({ cwd });
});
