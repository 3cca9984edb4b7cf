// Continuous backups: every revision between two backups can be restored exactly.
import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { choosePoint, type RestoreTarget } from "../../../src/admin/backup/recorded.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";

const { DeleteRangeRequest, HashKVRequest, LeaseGrantRequest, PutRequest, RequestOp, TxnRequest } = etcdserverpb;
const kv = services["etcdserverpb.KV"];
const { HashKV } = services["etcdserverpb.Maintenance"];
const { LeaseGrant } = services["etcdserverpb.Lease"];

const member = {
  name: "default",
  initialCluster: "default=http://localhost:2380",
  advertisePeerUrls: "http://localhost:2380",
};

async function restoredTo(directory: string, wanted: RestoreTarget, dataDir: string): Promise<number> {
  const { memberTools, restorePoint } = await import("../../../src/store/datadir/index.ts");
  const { point, revision } = await choosePoint(directory, wanted);
  const tools = memberTools({ stderr: { isTerminal: false, write: () => {} } });
  const restored = await restorePoint(
    { point, member, tokenPrefix: "test", raised: () => undefined, dataDir, walDir: "" },
    tools,
  );
  assert.equal(restored.revision, revision);
  return revision;
}

/** Writes of every kind, one revision each. */
class Writer {
  readonly #client: EtcdClient;
  readonly #random: SeededRandom;
  readonly #lease: bigint;

  constructor(client: EtcdClient, random: SeededRandom, lease: bigint) {
    this.#client = client;
    this.#random = random;
    this.#lease = lease;
  }

  /** @returns the cluster's revision */
  async write(): Promise<number> {
    const random = this.#random;
    const key = () => Buffer.from(`k/${random.below(30)}`);
    const put = (name = key()) =>
      PutRequest.create({
        key: name,
        value: random.bytes(random.below(200)),
        lease: random.below(4) === 0 ? this.#lease : 0n,
      });
    const kind = random.below(10);
    if (kind < 6) return (await this.#client.request(kv.Put, put())).header!.revision;
    if (kind < 8) {
      const range = DeleteRangeRequest.create({ key: key(), rangeEnd: Buffer.from("k/5") });
      return (await this.#client.request(kv.DeleteRange, range)).header!.revision;
    }
    const success = ["t/b", "t/a", "t/c"].map((name) => RequestOp.create({ requestPut: put(Buffer.from(name)) }));
    success.push(RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key: key() }) }));
    return (await this.#client.request(kv.Txn, TxnRequest.create({ success }))).header!.revision;
  }
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`each revision of ${kind} can be restored, with the same hash`, async (t) => {
    const dir = await temporaryDirectory(t);
    const place = await BackupPlace.make(t);
    const { server } = await startOn(t, kind, join(dir, "member"));
    const client = new EtcdClient(server.endpoint);
    t.after(() => client.close());
    const grant = (id: bigint) => client.request(LeaseGrant, LeaseGrantRequest.create({ id, ttl: 5_000n }));
    await grant(7n);
    const random = new SeededRandom(21);
    const before = new Writer(client, random, 7n);
    for (let n = 0; n < 50; n++) await before.write();
    await place.backUp(server.endpoint);
    const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint });
    await grant(8n);
    const after = new Writer(client, random, 8n);
    let revision = 0;
    for (let n = 0; n < 150; n++) revision = await after.write();
    await recording.until(revision);
    const atMs = Date.now();
    // Compacts nothing: the hash of each revision can still be asked for.
    const hashes = new Map<number, number>();
    for (const at of [revision, revision - 60, revision - 61]) {
      const request = HashKVRequest.create({ revision: BigInt(at) });
      hashes.set(at, (await client.request(HashKV, request)).hash);
    }
    await recording.stop();
    for (const [at, hash] of hashes) {
      const dataDir = join(dir, `at-${at}`);
      await restoredTo(place.path, { kind: "revision", revision: at }, dataDir);
      const { client: restored, server: again } = await startOn(t, "appliance", dataDir);
      assert.deepEqual(await restored.hash(), { hash, revision: at, compactRevision: -1 });
      assert.deepEqual(await restored.leases(), ["7", "8"]);
      await again.stop();
    }
    assert.equal(await restoredTo(place.path, { kind: "latest" }, join(dir, "latest")), revision);
    await assert.rejects(
      choosePoint(place.path, { kind: "revision", revision: revision + 1 }),
      new RegExp(`changes are recorded up to revision ${revision}`),
    );
    await assert.rejects(choosePoint(place.path, { kind: "time", atMs: atMs + 60_000 }), /changes are recorded until/);
    assert.equal((await readdir(place.path)).filter((name) => name.endsWith(".changes")).length, 1);
  });
}
