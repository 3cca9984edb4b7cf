// Both proxies with a small memory budget.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { CallError, EtcdClient } from "../support/etcd-client.ts";
import { getText } from "../support/get-text.ts";
import { connectHttp2, framed, openGrpc } from "../support/raw-grpc.ts";
import { budgetBytes, startWithSmallBudget } from "./small-budget.ts";

const { DeleteRangeRequest, PutRequest, RangeRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const { DeleteRange, Put, Range, RangeStream } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

const all = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
const value = Buffer.alloc(1_000_000, "v");

async function fill(client: EtcdClient, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await client.request(Put, PutRequest.create({ key: Buffer.from(`k${n}`), value }));
}

/** The first response with events, or the error. */
function firstEvents(client: EtcdClient, startRevision: number): Promise<etcdserverpb.WatchResponse | CallError> {
  return new Promise((resolve) => {
    const onResponse = (response: etcdserverpb.WatchResponse) => response.events.length > 0 && resolve(response);
    client.watch({ ...all, prevKv: true, startRevision: BigInt(startRevision) }, { onResponse, onError: resolve });
  });
}

for (const kind of ["reverse", "gRPC"] as const) {
  test(`a ${kind} proxy passes on responses above its budget, and drops those that are not read`, async (t) => {
    const { client, endpoint, metric } = await startWithSmallBudget(t, kind);
    await fill(client, 30);
    const session = connect(`http://${endpoint}`, { settings: { initialWindowSize: 0 } }).on("error", () => {});
    t.after(() => session.destroy());
    const request = RangeRequest.create(all);
    for (let n = 0; n < 400; n++) openGrpc(session, Range.path).end(framed(RangeRequest.encode(request)));
    await eventually("calls are dropped", async () => (await metric('shed_total{action="dropped call"}')) > 0);

    await client.request(Put, PutRequest.create({ key: Buffer.from("light") }));
    session.destroy();
    await eventually("the memory is released", async () => (await metric('used_bytes{kind="reads"}')) === 0);
    assert.equal((await client.request(Range, request)).kvs.filter((kv) => kv.value.equals(value)).length, 30);
    const parts = await client.collect(RangeStream, request);
    assert.ok(parts.kind === "answered");
    assert.equal(parts.response.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []).length, 30);
  });

  test(`at a ${kind} proxy, a large write takes the memory of uploads that have stalled`, async (t) => {
    const { client, endpoint, metric } = await startWithSmallBudget(t, kind);
    const session = connectHttp2(t, endpoint);
    const request = PutRequest.create({ key: all.key, value });
    for (let n = 0; n < 16; n++) openGrpc(session, Put.path).write(framed(PutRequest.encode(request)).subarray(0, 100));
    await eventually("uploads are reserved", async () => (await metric("used_bytes")) > budgetBytes / 2);
    await client.request(Put, request);
    await eventually("uploads are dropped", async () => (await metric('shed_total{action="dropped call"}')) > 0);
  });

  test(`a ${kind} proxy charges watchers until they are cancelled`, async (t) => {
    const { client, metric } = await startWithSmallBudget(t, kind);
    const stream = client.stream(Watch).on("error", () => {});
    t.after(() => stream.cancel());
    const exchange = async (fields: Partial<etcdserverpb.WatchRequest>): Promise<void> => {
      stream.write(WatchRequest.create(fields));
      await once(stream, "data");
    };
    const used = () => metric('used_bytes{kind="watches"}');
    const createRequest = WatchCreateRequest.create(all);
    await exchange({ createRequest });
    const before = await used();
    for (let n = 0; n < 100; n++) await exchange({ createRequest });
    assert.ok((await used()) > before + 100 * 300);
    for (let n = 1n; n <= 100n; n++)
      await exchange({ cancelRequest: etcdserverpb.WatchCancelRequest.create({ watchId: n }) });
    assert.equal(await used(), before);
  });
}

test("a gRPC proxy gives a response that exceeds its budget to each watcher that has shared the watch", async (t) => {
  const { client, endpoint } = await startWithSmallBudget(t, "gRPC");
  await fill(client, 20);
  const createRequest = WatchCreateRequest.create({ ...all, prevKv: true });
  const received: string[] = [];
  for (const name of ["a", "b"]) {
    const stream = client.stream(Watch).on("error", ({ message }) => received.push(message));
    t.after(() => stream.cancel());
    stream.on(
      "data",
      ({ watchId, events }) => events.length > 0 && received.push(`${name}${watchId} ${events.length}`),
    );
    for (let n = 0; n < 2; n++) stream.write(WatchRequest.create({ createRequest }));
  }
  await eventually("the watchers share one watch", async () =>
    /^etcd_grpc_proxy_watchers_coalescing_total 3$/m.test((await getText(`http://${endpoint}/proxy/metrics`))!.body),
  );
  await client.request(DeleteRange, DeleteRangeRequest.create(all));
  await eventually("the deletions arrive", async () => received.length >= 4);
  await client.request(Put, PutRequest.create({ key: all.key }));
  await eventually("the put arrives", async () => received.length >= 8);
  const counts = (watcher: string) =>
    received.filter((line) => line.startsWith(watcher)).map((line) => Number(line.split(" ")[1]));
  for (const watcher of ["a0", "a1", "b0", "b1"]) assert.deepEqual(counts(watcher), [20, 1], `${received}`);
});

test("with a namespace, a gRPC proxy fails a watch whose events of one revision exceed its memory", async (t) => {
  const { client } = await startWithSmallBudget(t, "gRPC", ["--namespace=/app/"]);
  const deleteAll = async () => (await client.request(DeleteRange, DeleteRangeRequest.create(all))).header!.revision;
  await fill(client, 4);
  const joined = await firstEvents(client, await deleteAll());
  assert.equal("events" in joined && !joined.fragment && joined.events.length, 4);
  await fill(client, 12);
  const failed = await firstEvents(client, await deleteAll());
  assert.match("details" in failed ? failed.details : "", /exceed the memory of this proxy/);
});

for (const kind of ["reverse", "gRPC"] as const) {
  test(`a ${kind} proxy responds once to each of a burst of renewals and of watch requests`, async (t) => {
    const { endpoint } = await startWithSmallBudget(t, kind);
    const session = connectHttp2(t, endpoint);
    const ids = Array.from({ length: 700 }, (_, n) => BigInt(n + 1));
    const exchange = async (path: string, requests: readonly Buffer[]): Promise<Buffer[]> => {
      const stream = openGrpc(session, path);
      stream.write(Buffer.concat(requests.map(framed)));
      const responses: Buffer[] = [];
      let rest = Buffer.alloc(0);
      for await (const chunk of stream) {
        rest = Buffer.concat([rest, chunk]);
        while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
          responses.push(rest.subarray(5, 5 + rest.readUInt32BE(1)));
          rest = rest.subarray(5 + rest.readUInt32BE(1));
        }
        if (responses.length >= requests.length) break;
      }
      return responses;
    };
    const { request, response } = services["etcdserverpb.Lease"].LeaseKeepAlive;
    const renewals = ids.map((id) => request.encode(request.create({ id })));
    const renewed = await exchange("/etcdserverpb.Lease/LeaseKeepAlive", renewals);
    assert.deepEqual(new Set(renewed.map((bytes) => response.decode(bytes).id)), new Set(ids));
    const watches = ids.map((watchId) =>
      WatchRequest.encode(WatchRequest.create({ createRequest: WatchCreateRequest.create({ ...all, watchId }) })),
    );
    const created = await exchange(Watch.path, watches);
    assert.deepEqual(
      created.map((bytes) => Watch.response.decode(bytes).watchId),
      ids,
    );
  });
}
