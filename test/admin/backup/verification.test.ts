// A backup is verified only if a majority of the voters has its hash.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { type TestContext, test } from "node:test";
import { status } from "@grpc/grpc-js";
import { examineBackups } from "../../../src/admin/doctor/examine-backups.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { FakeServer, Rejection, streaming, unaryHandler } from "../../../src/client/core/testing/fake-server.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { BackupPlace } from "./etcdctl-backup.ts";

const { HashKV, Snapshot, Status } = services["etcdserverpb.Maintenance"];

async function etcdctl(endpoint: string, ...commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    const io = fakeIo();
    assert.equal(await runEtcdctl([...command.split(" "), "--endpoints", endpoint], io), 0, io.stderrText);
  }
}

async function backUp(place: BackupPlace, endpoint: string, ...flags: readonly string[]) {
  const { exit, stdout, stderr } = await place.run(endpoint, ["-w", "json", ...flags]);
  assert.equal(exit, 0, stderr);
  return { ...JSON.parse(stdout), stderr };
}

interface Data {
  readonly bytes: Buffer;
  readonly hash: number;
  readonly revision: number;
}

interface FakeMember extends Data {
  /** The errors of its next HashKV calls. */
  readonly errors?: string[];
  readonly isLearner?: boolean;
  /** The member that responds at its address. */
  readonly respondsAs?: number;
}

/** @returns the endpoints */
async function startMembers(t: TestContext, ...fakes: readonly FakeMember[]): Promise<[string, ...string[]]> {
  const members: etcdserverpb.Member[] = [];
  for (const [n, { bytes, hash, revision, errors = [], isLearner = false, respondsAs = n }] of fakes.entries()) {
    const header = etcdserverpb.ResponseHeader.create({ clusterId: 9n, memberId: BigInt(respondsAs + 1), revision });
    const { endpoint } = await FakeServer.start(t, [
      unaryHandler(services["etcdserverpb.KV"].Range, () => etcdserverpb.RangeResponse.create({ header })),
      unaryHandler(services["etcdserverpb.Cluster"].MemberList, () =>
        etcdserverpb.MemberListResponse.create({ header, members }),
      ),
      unaryHandler(Status, () => etcdserverpb.StatusResponse.create({ header })),
      unaryHandler(HashKV, () => {
        if (errors.length > 0) throw new Rejection(status.OUT_OF_RANGE, errors.shift()!);
        return etcdserverpb.HashKVResponse.create({ header, hash, compactRevision: -1 });
      }),
      streaming(Snapshot, (call) => {
        call.write(etcdserverpb.SnapshotResponse.create({ blob: bytes, remainingBytes: 0 }));
        call.end();
      }),
    ]);
    members.push(etcdserverpb.Member.create({ id: BigInt(n + 1), clientUrls: [`http://${endpoint}`], isLearner }));
  }
  return members.flatMap(({ clientUrls }) => clientUrls) as [string];
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`a single ${kind} member verifies its backups when empty, compacted, and with users`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const place = await BackupPlace.make(t);
    const { endpoint } = (await startOn(t, kind, `${place.path}.member`)).server;
    const check = async (...flags: string[]): Promise<void> => {
      const { isVerified, stderr } = await backUp(place, endpoint, ...flags);
      assert.deepEqual([isVerified, stderr], [true, ""]);
    };
    await check();
    await etcdctl(endpoint, "put a 1", "put a 2", "put b 1", "del b", "compaction --physical 5");
    await check();
    await etcdctl(endpoint, "put a 3", "user add root:secret", "user grant-role root root", "auth enable");
    await check("--user=root:secret");
  });
}

test("in a cluster", async (t) => {
  const createData = async (...values: readonly string[]): Promise<Data[]> => {
    const place = await BackupPlace.make(t);
    const { server } = await startOn(t, "appliance", `${place.path}.member`);
    const data: Data[] = [];
    for (const value of values) {
      await etcdctl(server.endpoint, `put a ${value}`);
      const { path, hash, revision } = await backUp(place, server.endpoint);
      data.push({ bytes: await readFile(path), hash, revision });
    }
    return data;
  };
  const [[good], [bad, ahead]] = [
    (await createData("good")) as [Data],
    (await createData("bad", "more")) as [Data, Data],
  ];
  const compacted = "etcdserver: mvcc: required revision has been compacted";

  await t.test("the snapshot of a diverged member is replaced by that of another", async (t) => {
    for (const diverged of [bad, ahead]) {
      const [place, [first, second]] = [await BackupPlace.make(t), await startMembers(t, diverged, good, good)];
      const { endpoint, hash, isVerified, path, stderr } = await backUp(place, first);
      assert.deepEqual([endpoint, hash, isVerified], [second, good.hash, true]);
      assert.match(stderr, /discarded the snapshot of .*differs from that of the majority/);
      assert.deepEqual(await place.names(), [basename(path)]);
    }
  });

  await t.test("a compaction leads to another snapshot, but not for ever", async (t) => {
    for (const count of [1, 9]) {
      const [first] = await startMembers(t, { ...good, errors: Array(count).fill(compacted) });
      assert.equal((await backUp(await BackupPlace.make(t), first)).isVerified, count === 1);
    }
  });

  await t.test("a learner has no vote, and a member behind two endpoints has one", async (t) => {
    const [first] = await startMembers(t, bad, { ...bad, respondsAs: 0 }, good, { ...bad, isLearner: true });
    const { stderr } = await backUp(await BackupPlace.make(t), first);
    assert.match(stderr, /not verified: 1 of 3 voting members confirmed its hash; 1 reported another one/);
  });

  await t.test("an unverified backup is kept and reported, beside the last verified one", async (t) => {
    const errors: string[] = [];
    const [place, [first]] = [await BackupPlace.make(t), await startMembers(t, good, { ...good, errors })];
    const run = async (): Promise<string> => basename((await backUp(place, first, "--keep=1")).path);
    const codes = async () => (await examineBackups({ path: place.path }, new Date())).map(({ code }) => code);
    const [verified, before] = [await run(), await place.metrics()];
    errors.push("etcdserver: permission denied", "etcdserver: permission denied");
    await run();
    const last = await run();
    assert.deepEqual(await place.names(), [verified, last, last.replace(/db$/, "unverified")]);
    const { last_verified, last_success_timestamp_seconds } = await place.metrics();
    assert.deepEqual([last_verified, last_success_timestamp_seconds], [0, before.last_success_timestamp_seconds]);
    assert.deepEqual(await codes(), ["backup-unverified"]);
    assert.deepEqual([await run()], await place.names());
    assert.deepEqual([await codes(), (await place.metrics()).last_verified], [["backup-recent"], 1]);
  });
});
