// etcdutl without a running etcd.
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { runEtcdutl } from "../../../src/bin/etcdutl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { acquireDataDir, memberTools } from "../../../src/store/datadir/data-dir.ts";
import { firstMembers, restoreMember } from "../../../src/store/datadir/restore-member.ts";
import { openStoreFile } from "../../../src/store/datadir/store-file.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { emptySnapshot } from "./empty-snapshot.ts";
import { etcdutl, etcdutlOutput, startOn } from "./etcdutl.ts";

test("an empty store has a status, a hash, and is restored and defragmented", async (t) => {
  const path = await emptySnapshot(t);
  const status = JSON.parse(await etcdutlOutput("snapshot", "status", path, "--write-out=json"));
  assert.deepEqual([status.revision, status.totalKey], [0, 0]);
  assert.match(await etcdutlOutput("hashkv", path), /^\d+, 1, -1\n$/);
  const target = `${path}.etcd`;
  await etcdutlOutput("snapshot", "restore", path, "--data-dir", target);
  assert.deepEqual((await readdir(join(target, "member"))).sort(), ["snap", "store", "wal"]);
  assert.equal(await etcdutlOutput("defrag", "--data-dir", target), "");
  const missing = await etcdutl("defrag", "--data-dir", `${path}.none`);
  assert.equal(missing.exit, 1);
  assert.match(missing.stderr, /^Error: Failed to defragment etcd data\[.*none\] \(no member of this etcd found/);
});

test("a WAL may be restored beside the data directory, and anywhere inside it", async (t) => {
  const path = await emptySnapshot(t);
  for (const walDir of ["beside/wal", "data/member/wal", "data/log"]) {
    const dir = join(path, "..", walDir.replace(/\W/g, "-"));
    await mkdir(join(dir, "beside"), { recursive: true });
    const flags = ["--data-dir", join(dir, "data"), "--wal-dir", join(dir, walDir)];
    await etcdutlOutput("snapshot", "restore", path, ...flags);
    const [segment] = await readdir(join(dir, walDir));
    assert.equal(segment, "0000000000000000-0000000000000000.wal");
    assert.deepEqual((await readdir(dir)).sort(), ["beside", "data"]);
  }
  const same = join(path, "..", "same");
  const args = ["snapshot", "restore", path, "--data-dir", same, "--wal-dir", `${same}/`];
  const { exit, stderr } = await etcdutl(...args);
  assert.deepEqual(
    [exit, /^Error: wal-dir .* is the same as data-dir; use a different directory/.test(stderr)],
    [1, true],
  );
});

test("if a restore cannot put its directory in place, it leaves no WAL either", async (t) => {
  const file = await openStoreFile(await emptySnapshot(t));
  t.after(() => file.close());
  const dir = await temporaryDirectory(t);
  const [dataDir, walDir] = [join(dir, "data"), join(dir, "wal")];
  const tools = memberTools(fakeIo());
  const first = firstMembers({
    name: "default",
    initialCluster: "default=http://localhost:2380",
    token: "etcd-cluster",
    advertisePeerUrls: "http://localhost:2380",
  });
  /** Another process uses the name meanwhile. */
  const info = (): void => void mkdirSync(join(dataDir, "taken"), { recursive: true });
  const restoring = { file: file.bolt, first, dataDir, walDir, bumpedRevision: undefined };
  const hurried = { ...tools, logger: { ...tools.logger, info } };
  await assert.rejects(restoreMember(restoring, hurried), /ENOTEMPTY/);
  assert.deepEqual(await readdir(dir), ["data"]);
});

test("etcdctl's old commands do what etcdutl's do, and say that they have moved", async (t) => {
  const path = await emptySnapshot(t);
  const etcdctl = async (...argv: readonly string[]) => {
    const io = fakeIo();
    const exit = await runEtcdctl(["snapshot", ...argv], io);
    return { exit, stdout: io.stdoutText, stderr: io.stderrText };
  };
  const status = await etcdctl("status", path);
  assert.deepEqual([status.exit, status.stdout], [0, await etcdutlOutput("snapshot", "status", path)]);
  assert.match(status.stderr, /^Deprecated: Use `etcdutl snapshot status` instead\.\n\n$/);
  const target = `${path}.etcd`;
  const restored = await etcdctl("restore", path, "--data-dir", target);
  assert.equal(restored.exit, 0, restored.stderr);
  assert.match(restored.stderr, /^Deprecated: Use `etcdutl snapshot restore` instead\.\n\n/);
  assert.deepEqual((await readdir(join(target, "member"))).sort(), ["snap", "store", "wal"]);
});

test("the restore of a cluster prints a command for every member, with a new token", async (t) => {
  const path = await emptySnapshot(t);
  const scripts = join(path, "..", "scripts");
  const cluster = "m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380";
  const args = ["cluster", "restore", path, "--initial-cluster", cluster];
  const output = await etcdutlOutput(...args, "--data-dir", "/srv/it's etcd", "--script-dir", scripts);
  const { hash, revision } = JSON.parse(await etcdutlOutput("snapshot", "status", path, "-w", "json"));
  for (const n of [1, 2]) {
    const words =
      `--name m${n} --initial-cluster ${cluster} --initial-cluster-token restored-${hash.toString(16)}-1000000000 ` +
      `--initial-advertise-peer-urls http://10.0.0.${n}:2380 --data-dir '/srv/it'\\''s etcd'`;
    const line = `etcdutl snapshot restore ${path} ${words} --bump-revision ${1e9 - revision} --mark-compacted`;
    assert.ok(output.includes(`\n${line}\n`), output);
    const script = await readFile(join(scripts, `restore-m${n}.sh`), "utf8");
    assert.ok(script.includes(`\n${line}\n`), script);
  }
  const again = await etcdutl(...args, "--script-dir", scripts);
  assert.deepEqual([again.exit, /already exists and will not be overwritten/.test(again.stderr)], [1, true]);
  const unreachable = await etcdutl(...args, "--running-endpoints", "127.0.0.1:1");
  assert.deepEqual([unreachable.exit, unreachable.stdout], [1, ""]);
  assert.match(unreachable.stderr, /cannot query the running cluster: .*omit --running-endpoints/);
  const shared = await etcdutl("cluster", "restore", path, "--initial-cluster", "a=http://h:1,b=http://h:1");
  assert.match(shared.stderr, /has http:\/\/h:1 twice/);
});

test("commands that have no use here explain why", async () => {
  const refused: readonly (readonly [words: string, exit: number, output: RegExp])[] = [
    ["backup --data-dir d --backup-dir b", 1, /to import the v2 and v3 keys/],
    ["snapshot save f", 128, /^Error: In order to download snapshot use: `etcdctl snapshot save ...`\n$/],
    ["migrate --data-dir d --target-version 3.6", 1, /etcdutl export --target-version X\.Y/],
    ["migrate --data-dir d --target-version 3.7 --force", 1, /etcdutl export --target-version/],
    ["migrate --data-dir d --target-version 3", 128, /^Error: wrong target version format, expected "X.Y", got "3"\n$/],
    ["migrate --data-dir d --target-version 3.6.0", 128, /expected "X.Y", got "3.6.0"\n$/],
    ["migrate --data-dir d --target-version 3.x", 128, /^Error: failed to parse target version: /],
    ["migrate --data-dir d --target-version 3.4", 128, /^Error: target version "3.4" not supported. Minimal "3.5"\n$/],
  ];
  for (const [words, exit, output] of refused) {
    const result = await etcdutl(...words.split(" "));
    assert.deepEqual([result.exit, result.stdout], [exit, ""], words);
    assert.match(result.stderr, output);
  }
});

test("missing flags are reported as by upstream etcdutl, before and after the usage", async () => {
  const needed: readonly (readonly [words: string, flags: string])[] = [
    ["backup", '"backup-dir", "data-dir"'],
    ["check v2store", '"data-dir"'],
    ["defrag", '"data-dir"'],
    ["migrate", '"data-dir", "target-version"'],
    ["migrate --data-dir d", '"target-version"'],
    ["export d", '"data-dir"'],
    ["export d --data-dir=", '"data-dir"'],
  ];
  for (const [words, flags] of needed) {
    const { exit, stdout, stderr } = await etcdutl(...words.split(" "));
    const error = `Error: required flag(s) ${flags} not set\n`;
    assert.deepEqual([exit, stderr], [1, `${error}\n${error}`], words);
    assert.match(stdout, /^NAME:\n/);
  }
});

test("there are completions for four shells, a version and help", async () => {
  const begins = {
    bash: /^# bash completion for etcdutl\n/,
    zsh: /^#compdef etcdutl\n/,
    fish: /^# fish completion for etcdutl\n/,
    powershell: /^# powershell completion for etcdutl\n/,
  };
  for (const [shell, begin] of Object.entries(begins)) {
    const script = await etcdutlOutput("completion", shell);
    assert.match(script, begin);
    assert.match(script, /target-version/);
  }
  for (const words of [[], ["tcsh"], ["bash", "zsh"]]) {
    const { exit, stderr } = await etcdutl("completion", ...words);
    const output = words[0] === "tcsh" ? 'invalid argument "tcsh" for' : "accepts 1 arg(s), received";
    assert.deepEqual([exit, stderr.startsWith(`Error: ${output}`)], [1, true], stderr);
  }
  const version = /^etcdutl version: 3\.\d+\.\d+\nAPI version: 3\.\d+\nAppliance Version: \S+\nGit SHA: \S+\n$/;
  for (const form of ["simple", "json"]) assert.match(await etcdutlOutput("version", "-w", form), version);
  assert.match(await etcdutlOutput("help", "import"), /etcdutl import <directory>/);
});

test("the size of the memory map is accepted and ignored", async (t) => {
  const path = await emptySnapshot(t);
  for (const size of ["0", "1000", "18446744073709551615"]) {
    const flags = ["--data-dir", `${path}.${size}`, `--initial-memory-map-size=${size}`];
    await etcdutlOutput("snapshot", "restore", path, ...flags);
  }
  const bad = await etcdutl("snapshot", "restore", path, "--initial-memory-map-size=x");
  const text = 'invalid argument "x" for "--initial-memory-map-size" flag: strconv.ParseUint';
  assert.deepEqual([bad.exit, bad.stderr.startsWith(`Error: ${text}`)], [1, true], bad.stderr);
});

test("every output format has its own text, and missing things are reported", async (t) => {
  const path = await emptySnapshot(t);
  const forms = {
    json: '{"hash":HASH,"hashRevision":1,"compactRevision":-1}\n',
    fields: '"Hash" : HASH\n"Hash revision" : 1\n"Compact revision" : -1\n',
  };
  const hash = (await etcdutlOutput("hashkv", path)).split(",")[0]!;
  for (const [form, text] of Object.entries(forms)) {
    assert.equal(await etcdutlOutput("hashkv", path, "-w", form), text.replace("HASH", hash));
  }
  assert.match(await etcdutlOutput("hashkv", path, "-w", "table"), /\| HASH REVISION \| COMPACT REVISION \|\n/);
  for (const words of [["hashkv"], ["snapshot", "status"]]) {
    for (const form of ["protobuf", "nonsense"]) {
      const { exit, stderr } = await etcdutl(...words, path, "-w", form);
      const text = form === "nonsense" ? "unsupported" : "protobuf not supported as";
      assert.deepEqual([exit, stderr], [4, `Error: ${text} output format\n`]);
    }
    const missing = await etcdutl(...words, `${path}.none`);
    const text = `Error: open ${path}.none: no such file or directory\n`;
    assert.deepEqual([missing.exit, missing.stderr], [1, text]);
  }
  const future = await etcdutl("hashkv", path, "--rev=2");
  const text = "Error: mvcc: required revision is a future revision\n";
  assert.deepEqual([future.exit, future.stderr], [1, text]);
});

test("defrag waits for a data directory that is in use, and reports that", async (t) => {
  const path = await emptySnapshot(t);
  const target = `${path}.etcd`;
  await etcdutlOutput("snapshot", "restore", path, "--data-dir", target);
  const tools = memberTools(fakeIo());
  const lock = await acquireDataDir(target, tools);
  const noted = Promise.withResolvers<void>();
  const io = fakeIo();
  const stderr = { ...io.stderr, write: (text: string | Buffer) => noted.resolve(io.stderr.write(text)) };
  const defragmented = runEtcdutl(["defrag", "--data-dir", target], { ...io, stderr });
  await noted.promise;
  lock.release();
  assert.equal(await defragmented, 0);
  assert.deepEqual(io.stderrText.split("\n"), [
    `waiting for etcd to close and release its lock on "${target}". To defrag a running etcd instance, use etcdctl defrag.`,
    `finished defragmenting directory "${target}"`,
    "",
  ]);
});

test("defrag --timeout limits the wait for a data directory that is in use", async (t) => {
  const path = await emptySnapshot(t);
  const target = `${path}.etcd`;
  await etcdutlOutput("snapshot", "restore", path, "--data-dir", target);
  const lock = await acquireDataDir(target, memberTools(fakeIo()));
  const { exit, stderr } = await etcdutl("--timeout", "1ms", "defrag", "--data-dir", target);
  lock.release();
  assert.equal(exit, 1);
  assert.match(stderr, /in use/);
  await etcdutlOutput("--timeout", "1ms", "defrag", "--data-dir", target);
});

test("a restore accepts another spelling or a name of the advertised address", async (t) => {
  const path = await emptySnapshot(t);
  for (const [n, host] of ["localhost", "[::FFFF:7f00:01]"].entries()) {
    const urls = [`--initial-cluster=default=http://${host}:1`, "--initial-advertise-peer-urls=http://127.0.0.1:1"];
    await etcdutlOutput("snapshot", "restore", path, `--data-dir=${path}.${n}`, ...urls);
  }
});

test("commands that write can be tried and repeated, and tell whether they change something", async (t) => {
  const path = await emptySnapshot(t);
  const [own, exported, imported] = [`${path}.own`, `${path}.exported`, `${path}.imported`];
  await etcdutlOutput("snapshot", "restore", path, "--data-dir", own);
  const list = async () =>
    (await readdir(join(path, ".."), { recursive: true })).filter((name) => !name.endsWith(".lock"));
  for (const args of [
    ["cluster", "restore", path, "--initial-cluster=m1=http://10.0.0.1:2380", `--script-dir=${path}.scripts`],
    ["export", own, "--data-dir", exported],
    ["import", exported, "--data-dir", imported],
    ["import", exported, "--in-place"],
  ]) {
    const changes = async (...flags: string[]) =>
      JSON.parse(await etcdutlOutput(...args, "-w", "json", ...flags)).changed;
    const before = await list();
    assert.deepEqual([await changes("--dry-run"), await list()], [true, before]);
    assert.equal(await changes(), true);
    const after = await list();
    assert.deepEqual([await changes("--dry-run"), await changes(), await list()], [false, false, after]);
  }
});

test("an export is no repeat if the target version differs, or the source has run since", async (t) => {
  const path = await emptySnapshot(t);
  await etcdutlOutput("snapshot", "restore", path, "--data-dir", `${path}.own`);
  const args = ["export", `${path}.own`, "--data-dir", `${path}.exported`];
  await etcdutlOutput(...args);
  assert.match((await etcdutl(...args, "--target-version=3.5")).stderr, /not empty/);
  await (await startOn(t, "appliance", `${path}.own`)).server.stop();
  assert.match((await etcdutl(...args)).stderr, /not empty/);
});
