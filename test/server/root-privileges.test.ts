// What root runs in the directories of another account follows none of that account's links, and leaves nothing there
// that the account cannot use. The section root-and-links of the package tests does the same with the service's own
// account.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chownSync, readdirSync, readFileSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { actAs, findOwner, openTrusted } from "../../src/platform/host/index.ts";
import { dataNames, handOver } from "../../src/store/datadir/layout/index.ts";
import { freeAddress } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type CommandResult, Conversation, runCommand } from "../support/command.ts";
import { loneMemberFlags } from "../support/etcd-process.ts";
import { needsRoot, otherUid, ownersIn, SharedTree } from "../support/other-user.ts";
import { ownCommand } from "../support/own-command.ts";
import { TestServer } from "../support/server.ts";

const untrusted = /is a symbolic link of user 65534 to something that this user does not own/;

function run(name: "etcd" | "etcdctl" | "etcdutl", ...args: string[]): Promise<CommandResult> {
  const [program, ...first] = ownCommand(name);
  return runCommand(program, [...first, ...args]);
}

async function succeeds(name: "etcdctl" | "etcdutl", ...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await run(name, ...args);
  assert.equal(exit, 0, stderr);
  return stdout;
}

async function setUp(t: TestContext) {
  const tree = await SharedTree.make(t);
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const endpoints = ["--endpoints", server.endpoint];
  /** Only root can read it. */
  const snapshot = join(tree.directory("private", "root", 0o700), "snapshot.db");
  await succeeds("etcdctl", ...endpoints, "snapshot", "save", snapshot);
  return { tree, endpoints, snapshot, etc: tree.directory("etc", "root") };
}

async function writeSettings(tree: SharedTree, more: readonly string[]): Promise<string> {
  const [client, peer] = [await freeAddress(), await freeAddress()];
  const lines = [
    `ETCD_LISTEN_CLIENT_URLS=http://${client}`,
    `ETCD_ADVERTISE_CLIENT_URLS=http://${client}`,
    `ETCD_LISTEN_PEER_URLS=http://${peer}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${peer}`,
    "ETCD_NAME=m1",
    `ETCD_INITIAL_CLUSTER=m1=http://${peer}`,
    ...more,
  ];
  const file = join(tree.path, "etcd.conf");
  writeFileSync(file, `${lines.join("\n")}\n`);
  return file;
}

describe("root in the directories of another user", { skip: needsRoot }, () => {
  test("a backup and its copy command run as that user; the metrics are root's", async (t) => {
    const { tree, endpoints, etc } = await setUp(t);
    const backups = tree.directory("backups", "other");
    tree.link("backups/.etcd-backup-lock", join(etc, "lock"));
    tree.link("backups/.etcd-backup-in-progress", etc);
    const copy = join(tree.path, "copy");
    writeFileSync(
      copy,
      `#!/bin/sh\necho "$(id -ru) $(id -u)" >${backups}/copied-as\ncase $1 in put) echo "$3" >${backups}/stored ;; list) cat ${backups}/stored || true ;; esac\n`,
      { mode: 0o755 },
    );
    const flags = ["--copy-to", copy, "--metrics-file", join(etc, "backup.prom")];
    await succeeds("etcdctl", ...endpoints, "backup", "--directory", backups, ...flags);
    assert.deepEqual(readdirSync(etc), ["backup.prom"]);
    assert.deepEqual(ownersIn(backups), [otherUid]);
    assert.equal(readFileSync(join(backups, "copied-as"), "utf8"), `${otherUid} ${otherUid}\n`);

    const redirected = tree.link("backups/elsewhere", etc);
    const { exit, stderr } = await run("etcdctl", ...endpoints, "backup", "--directory", redirected);
    assert.equal(exit, 1);
    assert.match(stderr, untrusted);
    assert.deepEqual(readdirSync(etc), ["backup.prom"]);
  });

  test("changes that root has recorded are restored as that user", async (t) => {
    const { tree, endpoints } = await setUp(t);
    const record = async (directory: string): Promise<void> => {
      const [program, ...first] = ownCommand("etcdctl");
      const args = [...first, ...endpoints, "backup", "--follow", "--directory", directory];
      const recording = new Conversation(program, args);
      t.after(() => recording.kill("SIGKILL"));
      await eventually("a backup is made", async () =>
        readdirSync(directory).some((name) => name.endsWith(".changes")),
      );
      const put = await succeeds("etcdctl", ...endpoints, "put", "a", "1", "-w", "json");
      const dryRun = ["--revision", `${JSON.parse(put).header.revision}`, "--dry-run"];
      await eventually("the put is recorded", () =>
        succeeds("etcdctl", "restore", "--file", file, "--directory", directory, ...dryRun),
      );
      recording.kill("SIGTERM");
      await recording.end();
    };
    const data = tree.directory("data", "other");
    const file = await writeSettings(tree, [`ETCD_DATA_DIR=${data}`]);
    const [theirs, roots] = [tree.directory("theirs", "other"), tree.directory("roots", "root", 0o700)];
    await record(theirs);
    assert.deepEqual(ownersIn(theirs), [otherUid]);
    await record(roots);
    const flags = ["--file", file, "--directory", roots, "--latest", "--yes"];
    assert.match(await succeeds("etcdctl", "restore", ...flags), /Restored 1 keys of revision 3/);
    assert.deepEqual(ownersIn(data), [otherUid]);
  });

  test("a restore, with a WAL in a directory of root, also for the second time", async (t) => {
    const { tree, snapshot, etc } = await setUp(t);
    const data = tree.directory("data", "other");
    const wal = join(tree.directory("disk", "root"), "wal");
    tree.link("data/.lock", join(etc, "lock"));
    const planted = tree.link("data/restored", etc);
    const file = await writeSettings(tree, [`ETCD_DATA_DIR=${data}`, `ETCD_WAL_DIR=${wal}`]);
    const restore = (...flags: string[]) => succeeds("etcdctl", "restore", snapshot, "--file", file, "--yes", ...flags);
    assert.match((await run("etcdctl", "restore", snapshot, "--file", file, "--yes")).stderr, /etcd did not create/);
    unlinkSync(planted);
    await restore();
    assert.match(await restore(), /so its data is kept/);
    assert.match(await restore("--token=second"), /The previous data is kept/);
    assert.deepEqual([ownersIn(data), ownersIn(wal)], [[otherUid], [otherUid]]);
    assert.equal(readdirSync(wal).filter((name) => name.startsWith("before-")).length, 1, "the previous WAL");
    assert.deepEqual(readdirSync(etc), []);

    const latest = tree.link("data/latest.db", snapshot);
    assert.match((await run("etcdctl", "restore", latest, "--file", file, "--yes")).stderr, untrusted);
  });

  test("etcdutl, and a server that root starts", async (t) => {
    const { tree, snapshot, etc } = await setUp(t);
    const data = tree.directory("data", "other");
    await succeeds("etcdutl", "snapshot", "restore", snapshot, "--data-dir", data);
    await succeeds("etcdutl", "defrag", "--data-dir", data);
    await succeeds("etcdutl", "hashkv", join(data, "member/store"));
    await succeeds("etcdutl", "export", data, "--data-dir", join(tree.path, "private/exported"));
    await succeeds("etcdutl", "check", "v2store", "--data-dir", data);
    assert.deepEqual(ownersIn(data), [otherUid]);

    const ofRoot = join(data, "member/snap/00000000000000ff-00000000000000ff.snap");
    writeFileSync(ofRoot, "", { mode: 0o600 });
    assert.match((await run("etcdutl", "check", "v2store", "--data-dir", data)).stderr, /permission denied/);
    unlinkSync(ofRoot);

    const link = tree.link("data/fixtures", etc);
    const flags = loneMemberFlags(await freeAddress(), await freeAddress());
    for (const { exit, stderr } of [
      await run("etcdutl", "snapshot", "restore", snapshot, "--data-dir", link),
      await run("etcdutl", "export", data, "--data-dir", join(tree.path, "private/again")),
      await run("etcd", ...flags, "--data-dir", data),
    ]) {
      assert.equal(exit, 1, stderr);
      assert.match(stderr, untrusted);
    }
    assert.deepEqual([readdirSync(etc), ownersIn(etc)], [[], [0]]);
  });

  test("a salvage and an export of a snapshot read the data with that user's permissions", async (t) => {
    const { tree, snapshot } = await setUp(t);
    const data = tree.directory("data", "other");
    await succeeds("etcdutl", "snapshot", "restore", snapshot, "--data-dir", data);
    const wal = join(data, "member/wal");
    const [segment] = readdirSync(wal).filter((name) => name.endsWith(".wal"));
    for (const command of [["salvage"], ["export", "--before-index", "2"]]) {
      const target = tree.directory(command[0]!, "root", 0o700);
      const save = (name: string) => run("etcdutl", "snapshot", ...command, data, join(target, name));
      assert.match((await save("a.db")).stdout, /Snapshot saved/);
      assert.match((await save("a.db")).stdout, /Snapshot is already at/);
      await succeeds("etcdutl", "snapshot", "status", join(target, "a.db"));
      // What the user may not read is neither read as root, nor reported as lost.
      for (const path of [wal, join(wal, segment!)]) {
        chownSync(path, 0, 0);
        assert.match((await save("b.db")).stderr, /permission denied/, path);
        chownSync(path, otherUid, otherUid);
      }
      assert.deepEqual([readdirSync(target), ownersIn(target), ownersIn(data)], [["a.db"], [0], [otherUid]]);
    }
  });

  test("own-data and handOver change the owner of etcd's files, and nothing behind a link", async (t) => {
    const ownData = async (path: string): Promise<void> => {
      const script = join(import.meta.dirname, "../../packaging/own-data");
      const env = { PATH: "/usr/bin:/bin", ETCD_DATA_DIR: path };
      assert.equal(spawnSync("sh", [script, "nobody"], { env }).status, 0);
    };
    const account = { name: "user nobody", uid: otherUid, gids: [otherUid] };
    const inProcess = (path: string) =>
      handOver(path, { account, names: dataNames }).catch((error: Error) => assert.match(error.message, untrusted));
    for (const give of [ownData, inProcess]) {
      const tree = await SharedTree.make(t);
      const state = tree.directory("state", "other");
      const [data, shared] = [tree.directory("state/data", "root"), tree.directory("shared", "root", 0o1777)];
      for (const parent of ["state/data", "shared"]) {
        writeFileSync(join(tree.directory(`${parent}/member`, "root"), "file"), "");
      }
      tree.link("state/data/member/link", shared);
      await give(tree.link("state/default", shared));
      await give(join(tree.link("state/parent", tree.path), "shared"));
      // Root's own links are followed.
      symlinkSync(state, join(tree.path, "alias"));
      await give(join(tree.path, "alias/data"));
      assert.deepEqual([ownersIn(shared), ownersIn(data)], [[0], [otherUid]]);

      const disk = tree.directory("disk", "other");
      tree.directory("disk/member", "root");
      writeFileSync(join(disk, "unrelated"), "");
      await give(tree.link("state/moved", disk));
      assert.deepEqual([ownersIn(join(disk, "member")), ownersIn(join(disk, "unrelated"))], [[otherUid], [0]]);
    }
  });

  test("the kernel checks what root does as the owner, until the last call ends", async (t) => {
    const tree = await SharedTree.make(t);
    const secret = join(tree.directory("private", "root", 0o700), "secret");
    writeFileSync(secret, "");
    const owner = await findOwner(tree.directory("theirs", "other"));
    const groups = process.getgroups!();
    const { promise: isOver, resolve: end } = Promise.withResolvers<void>();
    const long = actAs(owner, () => isOver);
    await assert.rejects(
      actAs(owner, () => openTrusted(secret)),
      { code: "EACCES" },
    );
    assert.equal(process.geteuid!(), otherUid);
    end();
    await long;
    assert.deepEqual([process.geteuid!(), process.getegid!(), process.getgroups!()], [0, 0, groups]);
    // Its owner cannot reach this one.
    assert.equal(await findOwner(tree.directory("private/volume", "other")), undefined);
  });
});
