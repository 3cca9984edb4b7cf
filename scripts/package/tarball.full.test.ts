// The real tarball for this machine. test/appliance/sections/tarball runs it under systemd.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { freeAddress } from "../../test/support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../../test/support/etcd-process.ts";
import { getText } from "../../test/support/get-text.ts";
import { writeBrokenOpensslConfig } from "../../test/support/openssl-config.ts";
import { architectures, identity } from "./identity.ts";
import { platformParts } from "./platform-parts.ts";
import { buildTarball } from "./tarball.ts";

const machine = architectures.find(({ node }) => node === process.arch)!;
const directory = mkdtempSync(join(tmpdir(), "etcd-tarball-"));
const top = join(directory, `etcd-appliance-v${identity.version}-linux-${machine.deb}`);
let tarball = "";

async function build(name: string): Promise<string> {
  const outDir = join(directory, name);
  const parts = await platformParts(machine, join(outDir, "parts"));
  const dist = process.env.APPLIANCE_TEST_BUILD!;
  const work = join(outDir, "work");
  return buildTarball({ machine, dist, parts, work, outDir, epoch: 1_700_000_000, isCompressed: false });
}

function run([program, ...args]: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return spawnSync(program!, args, { cwd: directory, env, encoding: "utf8", timeout: 60_000 });
}

function output(command: readonly string[], env: NodeJS.ProcessEnv = {}): string {
  const { stdout, stderr, status } = run(command, env);
  assert.deepEqual({ stderr, status }, { stderr: "", status: 0 });
  return stdout;
}

/** A hard link that is alone in a new directory. */
function linkAs(name: string): string {
  const path = join(mkdtempSync(join(directory, "link-")), name);
  linkSync(join(top, "etcd"), path);
  return path;
}

before(async () => {
  tarball = await build("one");
  output(["tar", "-xzf", tarball], process.env);
});
after(() => rmSync(directory, { recursive: true, force: true }));

test("the tarball has upstream's layout, with one executable", async () => {
  const manual = ["CHANGELOG.md", "CONTRIBUTING.md", "README.md", "SECURITY.md", "docs", "examples", "packaging"];
  const names = ["LICENSE", "THIRD-PARTY-LICENSES", "etcd", "etcdctl", "etcdutl", ...manual];
  assert.deepEqual(readdirSync(top).sort(), names.sort());
  assert.match(readFileSync(join(top, "docs/how-to/tls.md"), "utf8"), /^#/);
  const { nlink, mode } = await stat(join(top, "etcdctl"));
  assert.deepEqual({ nlink, mode: mode & 0o777 }, { nlink: 3, mode: 0o755 });
});

test("the tarball is identical to the byte, independent of the directory", async () => {
  assert.ok(readFileSync(await build("other/and deeper")).equals(readFileSync(tarball)));
});

test("a program runs as a copy, through links, and under another name", async () => {
  copyFileSync(join(top, "etcdctl"), join(directory, "etcdctl-3.5"));
  await symlink(join(top, "etcdutl"), join(directory, "tool"));
  assert.match(output(["./etcdctl-3.5", "version"]), /^etcdctl version: /);
  assert.match(output(["./tool", "version"]), /^etcdutl version: /);
  assert.match(output([linkAs("etcd.bak"), "--version"]), /^etcd Version: /);
  assert.match(output(["/bin/bash", "--norc", "-c", 'exec -a etcd "$0" version', join(top, "etcdctl")]), /^etcdctl /);
  const { stderr, status } = run([linkAs("kv"), "version"]);
  assert.match(stderr, /^Cannot tell which program .*\/kv is: give it a name /);
  assert.equal(status, 1);
});

test("Node interprets no argument", () => {
  for (const flag of ["--eval=1", "--v8-options", "--inspect", "--env-file=none", "--node-options=--inspect"]) {
    assert.match(run([join(top, "etcdctl"), flag]).stderr, /^Error: unknown flag: --/m, flag);
  }
});

test("etcdctl creates certificates, and checks settings without an etcd beside it", () => {
  const place = join(directory, "conf");
  mkdirSync(place);
  const args = ["init", "--tls", "--cluster", "m1=127.0.0.1", "--name", "m1", "--file", join(place, "etcd.conf")];
  const { stdout, stderr, status } = run([linkAs("etcdctl"), ...args]);
  assert.equal(status, 0, stdout + stderr);
  assert.ok(readdirSync(place, { recursive: true }).some((name) => /\.(crt|pem)$/.test(String(name))));
});

test("a member is a normal daemon with all its parts, whatever Node's and OpenSSL's settings say", async (t) => {
  const [client, peer] = [await freeAddress(), await freeAddress()];
  const limits = join(directory, "limits.yaml");
  // Large enough to be parsed in a worker thread.
  await writeFile(limits, `${"# comment\n".repeat(10_000)}default:\n  watches: 1000\n`);
  const flags = ["--data-dir", join(directory, "data"), "--limits-file", limits, "--warning-apply-duration=500000µs"];
  const command = [linkAs("etcd-3.7"), ...loneMemberFlags(client, peer), "--console", "--io-threads=1", ...flags];
  const openssl = await writeBrokenOpensslConfig(directory);
  const env = { ...openssl, NODE_OPTIONS: "--require ./agent.js", NODE_DEBUG: "net", TMPDIR: "/nonexistent" };
  const member = new EtcdProcess(command, { env });
  t.after(() => member.kill());
  assert.ok(await member.log.shows(/ready to serve client requests/, { withinMs: 60_000 }), member.log.tail);
  assert.equal(readFileSync(`/proc/${member.child.pid}/comm`, "utf8"), "etcd-3.7\n");
  assert.equal(readFileSync(`/proc/${member.child.pid}/cmdline`, "utf8"), `${command.join("\0")}\0`);
  member.child.kill("SIGUSR1");
  assert.match((await getText(`http://${client}/console/`))?.body ?? "", /<html/);
  const etcdctl = [join(top, "etcdctl"), "--endpoints", client, "--command-timeout=60s", "--dial-timeout=60s"];
  assert.equal(output([...etcdctl, "user", "add", "someone:secret"], env), "User someone created\n");
  const print = "echo $NODE_OPTIONS $NODE_DEBUG $OPENSSL_CONF";
  const inherited = output([...etcdctl, "lock", "name", "--", "/bin/sh", "-c", print], env);
  assert.equal(inherited, `--require ./agent.js net ${openssl.OPENSSL_CONF}\n`);
  assert.match(member.log.text, /started an I\/O thread/);
  assert.doesNotMatch(member.log.text, /I\/O thread crashed/);
  assert.doesNotMatch(member.log.text, /^(NET \d+|Debugger)/m);
});
