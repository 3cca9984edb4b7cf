import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFile, mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { earlyNodeFlags, nodeFlags } from "../../src/platform/base/index.ts";
import { freeAddress } from "../../test/support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../../test/support/etcd-process.ts";
import { ownCommand } from "../../test/support/own-command.ts";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";

/** Reports whether V8 accepts a program's cached bytecode, and which modules of Node are loaded late. */
const observer = `import { subscribe } from "node:diagnostics_channel";
const { getBuiltinModule } = process;
process.getBuiltinModule = (name) => {
  console.error("loads", name);
  return getBuiltinModule(name);
};
subscribe("etcd:script", ({ script }) => console.error("bytecode rejected:", script.cachedDataRejected));`;

test("a member's first start uses the bytecode of a whole start, and loads no TLS without need", async (t) => {
  const built = process.env.APPLIANCE_TEST_BUILD;
  if (built === undefined) return t.skip("only npm test makes a build for it");
  const [client, peer] = [await freeAddress(), await freeAddress()];
  const directory = await temporaryDirectory(t);
  const file = join(directory, "observer.mjs");
  await writeFile(file, observer);
  const flags = loneMemberFlags(client, peer, { client, peer });
  const env = { ...process.env, APPLIANCE_NODE_OPTIONS: `--import=${pathToFileURL(file)}` };
  const command = [...ownCommand("etcd"), ...flags, "--data-dir", join(directory, "data")];
  const member = new EtcdProcess(command, { env });
  t.after(() => member.kill());
  const serves = await member.log.shows(/ready to serve client requests/, { withinMs: 60_000 });
  assert.ok(serves, member.log.tail);
  assert.match(member.log.text, /bytecode rejected: false/);
  const { size } = await stat(join(built, `lib/etcd/compile-cache/etcd-${process.version}`));
  // That of etcd --version alone has less than a fifth of it.
  assert.ok(size > 1_500_000, `${size} bytes`);
  assert.match(member.log.text, /^loads node:sqlite$/m);
  assert.doesNotMatch(member.log.text, /^loads node:(https|tls)$/m);
});

test("damaged bytecode is ignored", async (t) => {
  const built = process.env.APPLIANCE_TEST_BUILD;
  if (built === undefined) return t.skip("only npm test makes a build for it");
  const [lib, copy] = [join(built, "lib/etcd"), await temporaryDirectory(t)];
  for (const name of ["etcd.js", "etcd.code", "package.json"]) await copyFile(join(lib, name), join(copy, name));
  await mkdir(join(copy, "compile-cache"));
  await writeFile(join(copy, "observer.mjs"), observer);
  const cache = `compile-cache/etcd-${process.version}`;
  const isRejected = async (bytecode: Buffer): Promise<boolean> => {
    await writeFile(join(copy, cache), bytecode);
    const args = [...earlyNodeFlags, "--import=./observer.mjs", "etcd.js", "--version"];
    const { status, stdout, stderr } = spawnSync(join(lib, "node"), args, { cwd: copy, encoding: "utf8" });
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^etcd Version: /);
    return !stderr.includes("bytecode rejected: false");
  };
  const intact = await readFile(join(lib, cache));
  assert.equal(await isRejected(intact), false);
  const middle = intact.length >> 1;
  const damaged = {
    "a page of zeros": Buffer.from(intact).fill(0, middle, middle + 4096),
    "one bit": Buffer.from(intact).fill(intact[middle]! ^ 1, middle, middle + 1),
    "the header": Buffer.from(intact).fill(0xff, 0, 32),
    truncated: intact.subarray(0, middle),
    empty: Buffer.alloc(0),
  };
  for (const [damage, bytecode] of Object.entries(damaged)) assert.ok(await isRejected(bytecode), damage);
});

test("a program that is started without the late flags has them before its code runs", async (t) => {
  const directory = await temporaryDirectory(t);
  await copyFile(join(import.meta.dirname, "../../packaging/start-program.cjs"), join(directory, "etcdctl.cjs"));
  // The tag is a hash of V8's version and flags.
  const report = 'console.log(require("node:v8").cachedDataVersionTag())';
  await writeFile(join(directory, "etcdctl.code"), report);
  const readTag = (args: readonly string[]): number =>
    Number.parseInt(spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8" }).stdout, 10);
  const tag = readTag([...earlyNodeFlags, "etcdctl.cjs"]);
  assert.ok(tag > 0);
  assert.equal(tag, readTag([...nodeFlags, "-e", report]));
  assert.notEqual(tag, readTag([...earlyNodeFlags, "-e", report]));
});
