// Traces of calls, as a collector gets them.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";
import { Collector, type ReceivedSpan } from "./collector.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { PutRequest, RangeRequest } = etcdserverpb;
const key = Buffer.from("a");
const [trace, span] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];
const recorded = { metadata: { traceparent: `00-${trace}-${span}-01` } };
const unrecorded = { metadata: { traceparent: `00-${trace}-${span}-00` } };

/** Upstream 3.5 has only the names with a prefix, and 3.7 only those without. */
const flags = (address: string, samplesPerMillion: number, kind: ServerKind = "appliance") => {
  const prefix = kind === "upstream" && upstreamMinor() < 6 ? "experimental-" : "";
  return [
    `--${prefix}enable-distributed-tracing`,
    `--${prefix}distributed-tracing-address`,
    address,
    `--${prefix}distributed-tracing-sampling-rate`,
    String(samplesPerMillion),
    `--${prefix}distributed-tracing-instance-id`,
    "m1",
  ];
};

async function startTraced(t: TestContext, kind: ServerKind, samplesPerMillion: number) {
  const collector = await Collector.start(t);
  const server = await TestServer.start(kind, flags(collector.address, samplesPerMillion, kind));
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  return { collector, server, client };
}

/** One span of each kind: with a parent, rejected, and without a parent. */
async function traced(t: TestContext, kind: ServerKind): Promise<ReceivedSpan[]> {
  const { collector, client } = await startTraced(t, kind, 1_000_000);
  await client.request(Put, PutRequest.create({ key }), recorded);
  await client.call(Put, PutRequest.create());
  await client.request(Range, RangeRequest.create({ key }), unrecorded);
  await client.request(Range, RangeRequest.create({ key }));
  await collector.span(({ name }) => name === "etcdserverpb.KV/Range");
  return collector.spans.filter(({ name }) => name.startsWith("etcdserverpb.KV/"));
}

test("calls are traced, as part of their clients' traces", async (t) => {
  const spans = await traced(t, "appliance");
  const [first, refused, read] = spans;
  assert.equal(spans.length, 3);
  assert.deepEqual([first?.traceId, first?.parentSpanId], [trace, span]);
  assert.match(first!.spanId, /^[0-9a-f]{16}$/);
  assert.ok(first!.endNs > first!.startNs);
  assert.deepEqual(first!.resource, { "service.name": '"etcd"', "service.instance.id": '"m1"' });
  assert.equal(refused!.attributes["rpc.response.status_code"], '"INVALID_ARGUMENT"');
  assert.deepEqual([read!.name, read!.parentSpanId], ["etcdserverpb.KV/Range", ""]);
  assert.notEqual(read!.traceId, trace);
});

test("spans have all attributes of upstream's", async (t) => {
  // Debian's does not trace.
  if (!requireUpstreamMinor(t, { min: 5 })) return;
  const own = await traced(t, "appliance");
  const upstream = await traced(t, "upstream");
  assert.deepEqual(own.map(shown), upstream.map(shown));
  for (const [n, { attributes }] of upstream.entries()) {
    for (const [name, value] of Object.entries(attributes)) {
      // The method's short name until 3.6. Ports and addresses differ anyway.
      if (name === "rpc.method" && upstreamMinor() < 7) continue;
      const found = own[n]!.attributes[name];
      assert.ok(found !== undefined, name);
      if (!/\.(port|address|addr)$/.test(name)) assert.equal(found, value);
    }
  }
});

const shown = ({ name, kind, status, resource }: ReceivedSpan) => {
  return { name, kind, status, resource };
};

test("with a sampling rate of 0, only calls of sampled traces are traced", async (t) => {
  const { collector, server, client } = await startTraced(t, "appliance", 0);
  for (let n = 0; n < 10; n += 1) await client.request(Put, PutRequest.create({ key }));
  await client.request(Put, PutRequest.create({ key }), recorded);
  // What is left is sent when the member stops.
  await server.stop();
  assert.deepEqual(
    collector.spans.map(({ traceId }) => traceId),
    [trace],
  );
});

test("an unreachable collector fails no request", async (t) => {
  const server = await TestServer.start("appliance", flags(await freeAddress(), 1_000_000));
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  const requests = Array.from({ length: 600 }, () => client.request(Put, PutRequest.create({ key })));
  await Promise.all(requests);
  while (!server.logTail.includes("cannot export traces to the collector")) {
    await client.request(Put, PutRequest.create({ key }));
  }
});
