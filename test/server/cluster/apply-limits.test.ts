// Requests at the limits of what members can apply, against real processes: none may stop a member or make members
// differ.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdErrors } from "../../../src/platform/base/errors.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { nestTxn } from "../../../src/wire/protobuf/testing/nest-txn.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";

const { Compare, DeleteRangeRequest, MemberAddRequest } = etcdserverpb;
const { MemberRemoveRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { Range, Txn } = services["etcdserverpb.KV"];
const { MemberAdd, MemberRemove } = services["etcdserverpb.Cluster"];

const two = [{ kind: "appliance" }, { kind: "appliance" }] as const;
const prefix = { key: Buffer.from("app/"), rangeEnd: Buffer.from("app0") };
const times = <Item>(length: number, make: (n: number) => Item) => Array.from({ length }, (_, n) => make(n));
const txnOf = (...success: etcdserverpb.RequestOp[]) => TxnRequest.create({ success });
const nested = (requestTxn: etcdserverpb.TxnRequest) => RequestOp.create({ requestTxn });
const get = (fields: Partial<etcdserverpb.RangeRequest> = {}) =>
  RequestOp.create({ requestRange: RangeRequest.create({ ...prefix, ...fields }) });
const put = (key: string, value = "v") =>
  RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }) });

async function fill({ client }: ClusterMember, keys: number, value: string): Promise<void> {
  for (let from = 10_000; from < 10_000 + keys; from += 100) {
    await client.request(Txn, txnOf(...times(100, (n) => put(`app/${from + n}`, value))));
  }
}

async function errorOf(call: ReturnType<ClusterMember["client"]["call"]>): Promise<string> {
  const outcome = await call;
  return outcome.kind === "failed" ? outcome.error.details : "no error";
}

async function count({ client }: ClusterMember, key: string): Promise<number> {
  return (await client.request(Range, RangeRequest.create({ key: Buffer.from(key) }))).count;
}

test("after a restart, a transaction deletes keys and reads the next one from disk", () =>
  Cluster.with({ members: two }, async (cluster) => {
    await fill(cluster.members[0]!, 300, "x".repeat(2_000));
    await Promise.all(cluster.members.map((member) => member.stop()));
    for (const member of cluster.members) member.start();
    await cluster.ready();
    const requestDeleteRange = DeleteRangeRequest.create({ ...prefix, rangeEnd: Buffer.from("app/10100") });
    const request = txnOf(RequestOp.create({ requestDeleteRange }), get({ limit: 1n }));
    const { responses } = await cluster.members[0]!.client.request(Txn, request);
    assert.equal(String(responses[1]?.responseRange?.kvs[0]?.key), "app/10100");
    await agreement(cluster.members);
  }));

test("a transaction is applied by all members up to 48 levels deep, and rejected beyond", () =>
  Cluster.with({ members: two }, async (cluster) => {
    const { client } = await cluster.leader();
    for (const [depth, error, keys] of [
      [48, "no error", 1],
      [49, etcdErrors.TooManyOps.message, 0],
    ] as const) {
      const leaf = txnOf(put(`depth ${depth}`));
      const method = { ...Txn, request: { ...Txn.request, encode: () => nestTxn(leaf, depth).txn } };
      assert.equal(await errorOf(client.call(method, leaf)), error);
      for (const member of cluster.members) assert.equal(await count(member, `depth ${depth}`), keys);
    }
    await agreement(cluster.members);
  }));

test("a transaction that reads the store thousands of times fails only for its client", () => {
  const members = [{ kind: "appliance", nodeArgs: ["--max-old-space-size=192"] }] as const;
  return Cluster.with({ members }, async (cluster) => {
    const member = cluster.members[0]!;
    await fill(member, 5_000, "v");
    const { AppliedWithoutResponse, ResponseTooLarge } = etcdErrors;
    const send = (request: etcdserverpb.TxnRequest) => errorOf(member.client.call(Txn, request));
    const manyOf = (inner: etcdserverpb.TxnRequest) => times(60, () => nested(inner));

    assert.equal(await send(txnOf(...times(128, () => get()))), ResponseTooLarge.message);
    const ranges = manyOf(txnOf(...times(60, () => get())));
    assert.equal(await send(txnOf(...ranges, put("applied"))), AppliedWithoutResponse.message);
    const compare = times(60, () => Compare.create({ ...prefix, version: 1n }));
    const comparisons = manyOf(TxnRequest.create({ compare }));
    assert.equal(await send(txnOf(...comparisons, put("rejected"))), ResponseTooLarge.message);

    await member.kill();
    member.start();
    await cluster.ready();
    assert.deepEqual([await count(member, "applied"), await count(member, "rejected")], [1, 0]);
  });
});

test("the last voter cannot be removed, even without the strict check", () =>
  Cluster.with({ members: [{ kind: "appliance" }], args: ["--strict-reconfig-check=false"] }, async (cluster) => {
    const member = cluster.members[0]!;
    const { client, id } = member;
    const removal = client.call(MemberRemove, MemberRemoveRequest.create({ id }));
    assert.equal(await errorOf(removal), etcdErrors.MemberNotEnoughStarted.message);
    assert.equal(await count(member, "none"), 0);
  }));

test("the proposer's --max-learners decides for all members", () => {
  const members = [{ kind: "appliance", args: ["--max-learners=2"] }, { kind: "appliance" }] as const;
  return Cluster.with({ members, args: ["--strict-reconfig-check=false"] }, async (cluster) => {
    const [generous, strict] = cluster.members;
    // Added, never started.
    const add = async ({ client }: ClusterMember) => {
      const peerUrls = [`http://${await freeAddress()}`];
      return errorOf(client.call(MemberAdd, MemberAddRequest.create({ peerUrls, isLearner: true })));
    };
    assert.equal(await add(strict!), "no error");
    assert.equal(await add(strict!), etcdErrors.TooManyLearners.message);
    assert.equal(await add(generous!), "no error");
    assert.equal((await agreement(cluster.members)).members.length, 4);
  });
});
