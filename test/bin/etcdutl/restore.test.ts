// Snapshots of upstream etcd and the appliance: what the tools print about them, and what is restored from them.
// @weight core
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { cp, mkdir, open, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { killAndWait, nextOutput } from "../../support/child-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, targetVersionFlags, upstreamMinor } from "../../support/upstream.ts";
import { etcdutl, etcdutlOutput, sameMember, startOn, storeOf, upstreamTool, withAsciiBorders } from "./etcdutl.ts";
import type { FoundHash } from "./filling.ts";

const [program, ...own] = ownCommand("etcdutl");
const forms = ["simple", "json", "table"] as const;

interface Fixture {
  readonly dir: string;
  /** The store of a stopped upstream member; no checksum follows it. */
  readonly path: string;
  readonly hash: FoundHash;
}

async function upstreamStore(t: TestContext): Promise<Fixture | undefined> {
  if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) {
    return undefined;
  }
  const dir = await temporaryDirectory(t);
  const { server, client } = await startOn(t, "upstream", join(dir, "member"));
  await client.fill(new SeededRandom(5), { keys: 500, leases: [7n] });
  const hash = await client.hash();
  await server.stop();
  return { dir, path: await storeOf(join(dir, "member"), join(dir, "official.db")), hash };
}

/** Output of upstream etcd 3.5. Since 3.6 it counts keys differently, and adds a version. */
async function assertSameStatus(path: string): Promise<void> {
  for (const form of forms) {
    const output = await etcdutlOutput("snapshot", "status", path, "-w", form);
    const upstream = await upstreamTool("status", path, "-w", form);
    if (upstreamMinor() < 6) assert.equal(output, upstream);
    else assert.equal(output.split(/[,:|]/)[1], withAsciiBorders(upstream).split(/[,:|]/)[1]);
  }
}

test("status and hash of a file are the same as from upstream etcd", async (t) => {
  const found = await upstreamStore(t);
  if (found === undefined) return;
  const { path, hash } = found;
  await assertSameStatus(path);
  const { revision: hashRevision, compactRevision } = hash;
  const json = JSON.parse(await etcdutlOutput("hashkv", path, "-w", "json"));
  assert.deepEqual(json, { hash: hash.hash, hashRevision, compactRevision });
  assert.equal(
    await etcdutlOutput("hashkv", path, "-w", "fields"),
    `"Hash" : ${hash.hash}\n"Hash revision" : ${hashRevision}\n"Compact revision" : ${compactRevision}\n`,
  );
  const compacted = await etcdutl("hashkv", path, "--rev", `${compactRevision - 1}`);
  const rejection = "Error: mvcc: required revision has been compacted\n";
  assert.deepEqual([compacted.exit, compacted.stderr], [1, rejection]);
  const odd = await etcdutl("snapshot", "status", path, "-w", "odd");
  assert.deepEqual([odd.exit, odd.stderr], [4, "Error: unsupported output format\n"]);
});

test("a member restored from an upstream file serves its data, and its own file restores upstream etcd", async (t) => {
  const found = await upstreamStore(t);
  if (found === undefined) return;
  const { dir, path, hash } = found;
  const [appliance, exported, theirs] = ["appliance", "exported", "theirs"].map((name) => join(dir, name));
  const restored = await etcdutl(
    "snapshot",
    "restore",
    path,
    "--data-dir",
    appliance!,
    "--skip-hash-check",
    ...sameMember,
  );
  assert.equal(restored.exit, 0, restored.stderr);
  assert.match(restored.stderr, new RegExp(`^restoring official.db: revision ${hash.revision}, `));
  const { server, client } = await startOn(t, "appliance", appliance!);
  assert.deepEqual(await client.hash(), hash);
  assert.deepEqual(await client.leases(), ["7"]);
  const [member] = await client.members();
  assert.equal(member?.id, 0x8e9e05c52164694dn);
  await client.fill(new SeededRandom(6), { keys: 10, leases: [8n] });
  const later = await client.hash();
  await server.stop();

  await etcdutlOutput("export", appliance!, "--data-dir", exported!);
  const file = await storeOf(exported!, join(dir, "appliance.db"));
  await assertSameStatus(file);
  await upstreamTool("restore", file, "--data-dir", theirs!, "--skip-hash-check", ...sameMember);
  const { client: upstream } = await startOn(t, "upstream", theirs!);
  assert.deepEqual(await upstream.hash(), later);
  assert.deepEqual(await upstream.leases(), ["7", "8"]);
});

test("revisions increase by the requested number, and earlier ones are compacted", async (t) => {
  const found = await upstreamStore(t);
  if (found === undefined) return;
  const { dir, path, hash } = found;
  const target = join(dir, "bumped");
  const flags = ["--data-dir", target, "--skip-hash-check", ...sameMember];
  const alone = await etcdutl("snapshot", "restore", path, ...flags, "--bump-revision", "100000");
  assert.deepEqual([alone.exit, alone.stderr], [128, "Error: --mark-compacted required if --revision-bump > 0\n"]);
  const bump = ["--bump-revision", "100000", "--mark-compacted"];
  await etcdutlOutput("snapshot", "restore", path, ...flags, ...bump);
  const appliance = await startOn(t, "appliance", target);
  const bumped = await appliance.client.hash();
  const { revision, compactRevision } = bumped;
  assert.deepEqual([revision, compactRevision], Array(2).fill(hash.revision + 100_000));
  // The tool of 3.4 does not support it.
  if (upstreamMinor() >= 5) {
    const theirs = join(dir, "theirs");
    const from = ["restore", path, "--data-dir", theirs, "--skip-hash-check", ...sameMember];
    await upstreamTool(...from, ...bump);
    const upstream = await startOn(t, "upstream", theirs);
    assert.deepEqual(await upstream.client.hash(), bumped);
    await upstream.client.fill(new SeededRandom(6), { keys: 10, leases: [8n] });
    await appliance.client.fill(new SeededRandom(6), { keys: 10, leases: [8n] });
    assert.deepEqual(await upstream.client.hash(), await appliance.client.hash());
    await upstream.server.stop();
    await etcdutlOutput("import", theirs, "--data-dir", join(dir, "imported"));
  }
  const later = await appliance.client.hash();
  await appliance.server.stop();
  const exported = join(dir, "exported");
  const version = targetVersionFlags();
  await etcdutlOutput("export", target, "--data-dir", exported, ...version);
  const { client } = await startOn(t, "upstream", exported);
  assert.deepEqual(await client.hash(), later);
});

test("a file that is damaged, truncated, missing or without its checksum is rejected, and leaves nothing", async (t) => {
  const found = await upstreamStore(t);
  if (found === undefined) return;
  const { dir, path } = found;
  const target = join(dir, "target");
  const refused = async (file: string, ...flags: readonly string[]): Promise<string> => {
    const args = ["snapshot", "restore", file, "--data-dir", target, ...flags];
    const { exit, stderr } = await etcdutl(...args);
    assert.equal(exit, 1, stderr);
    return stderr;
  };
  assert.match(await refused(path), /snapshot missing hash but --skip-hash-check=false/);
  const none = join(dir, "none");
  assert.equal(await refused(none), `Error: open ${none}: no such file or directory\n`);
  const sealed = join(dir, "sealed.db");
  const bytes = await readFile(path);
  const file = await open(sealed, "w");
  await file.write(Buffer.concat([bytes, createHash("sha256").update(bytes).digest()]));
  await file.write(Buffer.from([bytes[9_000]! ^ 1]), 0, 1, 9_000);
  await file.close();
  assert.match(await refused(sealed), /^Error: expected sha256 [0-9a-f]{64}, got [0-9a-f]{64}: .* is damaged$/m);
  const cut = join(dir, "cut.db");
  await cp(path, cut);
  await truncate(cut, 100 * 4096);
  assert.match(await refused(cut, "--skip-hash-check"), /The bbolt file has \d+ bytes, but its/);
  const others = ["--name", "m7", "--initial-cluster", "m8=http://localhost:2380"];
  assert.match(await refused(path, "--skip-hash-check", ...others), /couldn't find local name "m7"/);
  await mkdir(join(target, "something"), { recursive: true });
  assert.match(await refused(path, "--skip-hash-check"), /not empty or could not be read/);
  assert.deepEqual(await readdir(target), ["something"]);
});

test("a compressed snapshot, or another type of file, is rejected as such", async (t) => {
  const dir = await temporaryDirectory(t);
  const snapshot = Buffer.alloc(8_192, "pages");
  const files: readonly (readonly [content: Buffer | string, output: RegExp])[] = [
    [gzipSync(snapshot), /this is a gzip file: unpack it first/],
    [zstdCompressSync(snapshot), /this is a zstd file: unpack it first/],
    [Buffer.from("504b03041400", "hex"), /this is a zip file: unpack it first/],
    [Buffer.from("Salted__12345678"), /encrypted by openssl: decrypt it first/],
    [`${"s.db".padEnd(257, "\0")}ustar\0`.padEnd(1_024, "\0"), /tar archive: unpack it first/],
    ["", /the file is empty: use another copy/],
    ["Error: context deadline exceeded\n", /a text file that begins with "Error: context deadline/],
  ];
  for (const [n, [content, output]] of files.entries()) {
    const file = join(dir, `${n}`);
    await writeFile(file, content);
    const { exit, stderr } = await etcdutl("snapshot", "restore", file, "--data-dir", `${file}.d`);
    assert.equal(exit, 1);
    assert.match(stderr, output);
  }
});

test("a member that lost its WAL is restored from its store, by the command that its start prints", async (t) => {
  const dir = await temporaryDirectory(t);
  const data = join(dir, "data");
  const { server, client } = await startOn(t, "appliance", data);
  await client.fill(new SeededRandom(7), { keys: 200, leases: [7n] });
  const hash = await client.hash();
  await server.stop();
  await rm(join(data, "member", "wal"), { recursive: true });
  const failure = await startOn(t, "appliance", data).catch((error: Error) => error.message);
  const [, named] = /etcdutl (snapshot restore \S+) --data-dir/.exec(String(failure)) ?? [];
  assert.ok(named !== undefined, String(failure));
  const before = await readdir(join(data, "member"));
  const exported = await etcdutl("export", data, "--data-dir", join(dir, "exported"));
  assert.match(exported.stderr, /no such file or directory.*etcdutl snapshot restore/);
  const target = join(dir, "restored");
  await etcdutlOutput(...named.split(" "), "--data-dir", target);
  assert.deepEqual(await readdir(join(data, "member")), before);
  const again = await startOn(t, "appliance", target);
  assert.deepEqual(await again.client.hash(), hash);
  assert.deepEqual(await again.client.leases(), ["7"]);
});

async function runLimited(script: string, args: readonly string[]): Promise<number | null> {
  const child = spawn("bash", ["-c", script, program, ...own, ...args], { stdio: "ignore" });
  const [code] = (await once(child, "exit")) as [number | null];
  return code;
}

test("a restore that is killed, or fails on a disk error, leaves no incomplete directory", async (t) => {
  const found = await upstreamStore(t);
  if (found === undefined) return;
  const { dir, path } = found;
  const target = join(dir, "target");
  const args = ["snapshot", "restore", path, "--data-dir", target, "--skip-hash-check"];
  // Files are limited to 1 MiB, as on a full disk.
  assert.equal(await runLimited('ulimit -f 1024; exec "$0" "$@"', args), 1);
  assert.deepEqual((await readdir(dir)).sort(), ["member", "official.db"]);
  const killed = spawn(program, [...own, ...args], { stdio: ["ignore", "ignore", "pipe"] });
  // It prints what it will restore before it creates anything.
  await nextOutput(killed.stderr);
  await killAndWait(killed, "SIGKILL");
  // If it was faster than the signal, everything is there.
  if ((await readdir(dir)).includes("target")) {
    assert.deepEqual((await readdir(join(target, "member"))).sort(), ["snap", "store", "wal"]);
    await rm(target, { recursive: true });
  }
  await etcdutlOutput(...args);
  assert.deepEqual((await readdir(dir)).sort(), ["member", "official.db", "target"]);
});
