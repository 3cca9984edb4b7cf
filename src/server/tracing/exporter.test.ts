import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { FakeServer, Rejection, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { StatusCode } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import { Exporter } from "./exporter.ts";
import { tracingLimits } from "./limits.ts";
import type { Span } from "./span.ts";

const bytes = { encode: (message: Buffer) => message, decode: (message: Buffer) => message };
const Export = {
  service: "opentelemetry.proto.collector.trace.v1.TraceService",
  name: "Export",
  path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
  request: bytes,
  response: bytes,
} as unknown as MethodDescriptor<Buffer, Buffer>;

function spanNamed(name: string): Span {
  const ids = { traceId: Buffer.alloc(16, 1), spanId: Buffer.alloc(8, 1), parentSpanId: Buffer.alloc(0) };
  return { ...ids, name, startNs: 1n, endNs: 2n, attributes: {}, isFailed: false };
}

/** The collector rejects its first requests with these codes. */
async function start(t: TestContext, codes: number[]) {
  const accepted: string[] = [];
  const collector = await FakeServer.start(t, [
    unaryHandler(Export, (request) => {
      const code = codes.shift();
      if (code !== undefined) throw new Rejection(code, "not now");
      accepted.push(...(request.toString("latin1").match(/span-[a-z]+/g) ?? []));
      return Buffer.alloc(0);
    }),
  ]);
  const clock = new ManualClock();
  const dropped: unknown[] = [];
  const warn = (_: string, fields?: Record<string, unknown>) => void dropped.push(fields?.["dropped-spans"]);
  const logger = { debug() {}, info() {}, warn, error() {} };
  const exporter = new Exporter({ address: collector.endpoint, resource: {}, clock, logger });
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) await new Promise(setImmediate);
  };
  return { accepted, clock, dropped, exporter, until };
}

test("spans are sent again, with backoff, until an unavailable collector accepts them", async (t) => {
  const { accepted, clock, dropped, exporter, until } = await start(t, Array(4).fill(StatusCode.unavailable));
  exporter.add(spanNamed("span-first"));
  for (const pauseMs of [tracingLimits.batchMs, 5_000, 10_000, 20_000, 30_000]) {
    await until(() => clock.pendingTimers === 1);
    await clock.advance(pauseMs - 1);
    assert.equal(clock.pendingTimers, 1);
    await clock.advance(1);
  }
  exporter.add(spanNamed("span-second"));
  await until(() => accepted.length > 0);
  await exporter.stop();
  assert.deepEqual(accepted, ["span-first", "span-second"]);
  assert.deepEqual(new Set(dropped), new Set([0]));
});

test("spans that the collector rejects as invalid are dropped and counted", async (t) => {
  const { accepted, clock, dropped, exporter, until } = await start(t, [StatusCode.invalidArgument]);
  exporter.add(spanNamed("span-first"));
  await clock.advance(tracingLimits.batchMs);
  await until(() => dropped.length > 0);
  exporter.add(spanNamed("span-second"));
  await exporter.stop();
  assert.deepEqual([accepted, dropped], [["span-second"], [1]]);
});

test("a backlog of several batches is sent at a stop", async (t) => {
  const { accepted, exporter } = await start(t, []);
  for (let n = 0; n < tracingLimits.queuedSpansMax; n++) exporter.add(spanNamed("span-queued"));
  await exporter.stop();
  assert.equal(accepted.length, tracingLimits.queuedSpansMax);
});
