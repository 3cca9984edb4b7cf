// Goal: RangeStream returns what Range does, in parts. Method: the messages are merged as clients do it, by decoding
// their bytes as one, and compared with the response of Range. If upstream etcd has RangeStream, from 3.7 on, both
// servers get the same requests and must respond alike.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { etcdctlOf } from "../bin/etcdctl/session.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { type ServerKind, TestServer } from "../support/server.ts";
import { requireUpstreamMinor } from "../support/upstream.ts";

const { Compact, Put, Range, RangeStream, Txn } = services["etcdserverpb.KV"];
const { CompactionRequest, PutRequest, RangeRequest, RangeResponse } = etcdserverpb;
const { RequestOp, TxnRequest } = etcdserverpb;
const { SortOrder, SortTarget } = etcdserverpb;
const keys = 900;
const largeBytes = 400_000;

async function startFilled(t: TestContext, kind: ServerKind): Promise<EtcdClient> {
  const server = await TestServer.start(kind);
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  const put = (n: number) => {
    const key = Buffer.from(`list/${String(n).padStart(5, "0")}`);
    const value = Buffer.alloc(n % 300 === 7 ? largeBytes : (n * 37) % 4_000, "v");
    return RequestOp.create({ requestPut: PutRequest.create({ key, value }) });
  };
  for (let n = 0; n < keys; n += 100) {
    const success = Array.from({ length: 100 }, (_, more) => put(n + more));
    await client.request(Txn, TxnRequest.create({ success }));
  }
  return client;
}

const list = { key: Buffer.from("list/"), rangeEnd: Buffer.from("list0") };
const rangeCases: Readonly<Record<string, Partial<etcdserverpb.RangeRequest>>> = {
  everything: list,
  "a page": { ...list, limit: 600n },
  "a limit that cuts nothing": { ...list, limit: BigInt(keys) },
  keys: { ...list, keysOnly: true },
  "their number": { ...list, countOnly: true },
  "an earlier revision": { ...list, revision: 5n },
  "ascending by key": { ...list, sortOrder: SortOrder.ASCEND },
  "one key": { key: Buffer.from("list/00007") },
  nothing: { key: Buffer.from("none") },
  "from a key on": { key: Buffer.from("list/00800"), rangeEnd: Buffer.from([0]) },
  "no key": {},
  descending: { ...list, sortOrder: SortOrder.DESCEND },
  "by revision": { ...list, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD },
  "recently modified keys": { ...list, minModRevision: 5n },
  "a future revision": { ...list, revision: 1n << 40n },
};

/** Short, so that differences are readable. */
function summarize(response: etcdserverpb.RangeResponse) {
  const { header, more, count, kvs } = response;
  const sum = createHash("sha1").update(RangeResponse.encode(RangeResponse.create({ kvs })));
  return { revision: header?.revision, more, count, pairs: kvs.length, sum: sum.digest("hex") };
}

/** Facts about the merged stream, which must equal the response of Range. */
async function streamed(client: EtcdClient, fields: Partial<etcdserverpb.RangeRequest>) {
  const request = RangeRequest.create(fields);
  const outcome = await client.collect(RangeStream, request);
  if (outcome.kind === "failed") return outcome.error;
  const parts = outcome.response.map(({ rangeResponse }) => rangeResponse!);
  for (const { header, more, count } of parts.slice(0, -1)) {
    assert.deepEqual([header, more, count], [undefined, false, 0]);
  }
  const merged = RangeResponse.decode(Buffer.concat(parts.map((one) => RangeResponse.encode(one))));
  const whole = await client.request(Range, request);
  assert.deepEqual(merged.header, whole.header);
  assert.deepEqual(summarize(merged), summarize(whole));
  return summarize(merged);
}

async function collectResponses(client: EtcdClient): Promise<Record<string, unknown>> {
  const responses: Record<string, unknown> = {};
  for (const [name, fields] of Object.entries(rangeCases)) responses[name] = await streamed(client, fields);
  return responses;
}

test("a streamed range is the response of Range in parts, and is rejected in the same cases", async (t) => {
  const client = await startFilled(t, "appliance");
  const appliance = await collectResponses(client);
  assert.deepEqual(appliance.descending, { code: 12, details: "RangeStream does not support custom sort orders" });
  await t.test("as upstream", async (t) => {
    if (!requireUpstreamMinor(t, { min: 7 })) return;
    assert.deepEqual(appliance, await collectResponses(await startFilled(t, "upstream")));
  });
});

// Upstream sorts each chunk by itself, so it cannot be compared beyond ten keys.
test("with a sort target and no order, the parts are the sorted response of Range", async (t) => {
  const client = await startFilled(t, "appliance");
  for (const sortTarget of [SortTarget.VALUE, SortTarget.MOD, SortTarget.CREATE, SortTarget.VERSION]) {
    for (const fields of [{}, { limit: 600n }, { keysOnly: true }, { countOnly: true }]) {
      const summary = await streamed(client, { ...list, ...fields, sortTarget });
      assert.equal("count" in summary && summary.count, keys);
    }
  }
  const outcome = await client.collect(RangeStream, RangeRequest.create({ ...list, sortTarget: SortTarget.VALUE }));
  assert.ok(outcome.kind === "answered" && outcome.response.length > 5);
});

test("a compaction meanwhile removes nothing from the list", async (t) => {
  const client = await startFilled(t, "appliance");
  const streams = Array.from({ length: 8 }, () => client.collect(RangeStream, RangeRequest.create(list)));
  const key = Buffer.from("list/00000");
  const { header } = await client.request(Put, PutRequest.create({ key }));
  await client.request(Compact, CompactionRequest.create({ revision: BigInt(header!.revision) }));
  for (const outcome of await Promise.all(streams)) {
    assert.ok(outcome.kind === "answered");
    const found = outcome.response.flatMap(({ rangeResponse }) => rangeResponse!.kvs);
    assert.equal(found.length, keys);
  }
});

test("etcdctl get --stream prints the same as get, in every format", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const run = (...words: string[]) => etcdctlOf.appliance(["--endpoints", server.endpoint, ...words], {});
  for (let n = 0; n < 5; n++) await run("put", `list/${n}`, "v".repeat(n * 100_000));
  const forms = ["simple", "simple --print-value-only", "simple --text-json", "json", "fields"];
  const requests = ["list/ --prefix", "list/ --prefix --limit=2", "list/3", "none", "list/ list/2"];
  for (const request of requests) {
    for (const form of [...forms, "fields --count-only", "protobuf", "table"]) {
      const words = `get ${request} -w ${form}`.split(" ");
      assert.deepEqual(await run(...words, "--stream"), await run(...words), words.join(" "));
    }
  }
  const sorted = await run("get", "list/", "--prefix", "--sort-by=VALUE", "--order=ASCEND", "--stream");
  assert.equal(sorted.exit, 1);
  assert.match(sorted.stderr, /RangeStream does not support custom sort orders/);
});
