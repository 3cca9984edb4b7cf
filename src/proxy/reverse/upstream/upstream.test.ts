// Redial timing, on a virtual clock.
import assert from "node:assert/strict";
import { type Duplex, duplexPair } from "node:stream";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Http2Server, http2Limits } from "../../../wire/http2/index.ts";
import { RecordingHandler } from "../../../wire/http2/testing/recording-handler.ts";
import { upstreamLimits } from "../limits.ts";
import { type Lane, Upstream } from "./upstream.ts";

const settled = () => new Promise((resolve) => setImmediate(resolve));
const logger = { debug() {}, info() {}, warn() {}, error() {} };

function setUp(connect?: () => Duplex) {
  const clock = new ManualClock();
  const dials: number[] = [];
  const upstream = new Upstream(
    ["http://a:1", "http://b:1"],
    {
      clock,
      logger,
      via: "test",
      http2Limits,
      dialTimeoutMs: 1_000,
      failureWaitMs: 5_000,
      readTimeoutMs: 0,
      writeTimeoutMs: 0,
      async dial(url) {
        dials.push(clock.monotonicMs());
        if (connect !== undefined) return connect();
        throw new Error(`${url} is not there`);
      },
    },
    {
      changed() {},
      expectedIndex: () => 0,
      reached() {},
      isOfCluster: () => true,
      mayWithhold: () => true,
      reported: () => undefined,
    },
  );
  return { clock, dials, upstream };
}

test("a failed member is not redialled until the failure wait has passed", async () => {
  const { clock, dials, upstream } = setUp();
  await settled();
  assert.equal(upstream.failure, "http://a:1 is not there");
  clock.advance(4_999);
  await settled();
  assert.equal(dials.length, 1);
  clock.advance(1);
  await settled();
  assert.equal(dials.length, 2);
  assert.equal(upstream.failure, "http://b:1 is not there");
});

test("it is redialled sooner if no other member is left, however often that is requested", async () => {
  const { clock, dials, upstream } = setUp();
  await settled();
  for (let ms = 0; ms < upstreamLimits.redialMs; ms += 10) {
    upstream.redialSoon();
    clock.advance(10);
  }
  await settled();
  assert.equal(dials.length, 2);
});

test("a process that accepts connections but never responds counts as failed", async () => {
  const [near, far] = duplexPair();
  far.resume();
  const { clock, upstream } = setUp(() => near);
  await settled();
  clock.advance(1_000);
  await settled();
  assert.equal(upstream.failure, "no connection within 1000 ms");
  assert.equal(near.destroyed, true);
  assert.equal(upstream.isConnected, false);
});

test("every open stream refreshes its position once in thirty probes, and not all at once", async (t) => {
  const [near, far] = duplexPair();
  const { clock, upstream } = setUp(() => near);
  t.after(() => upstream.destroy());
  // Any response shows that the member is alive.
  const handler = new RecordingHandler(({ stream }) => {
    stream.sendHeaders([[":status", "200"]]);
    stream.finish();
  });
  new Http2Server({ clock, handler }).accept(far);
  while (!upstream.isConnected) await settled();
  const { progressProbes, probeMs } = upstreamLimits;
  const refreshed: number[] = [];
  const streams = Array.from({ length: 2 * progressProbes }, (_, n) => n);
  for (const n of streams) upstream.movables.add({ move() {}, refreshPosition: () => void refreshed.push(n) });
  for (let probe = 1; probe <= 3 * progressProbes; probe++) {
    await clock.advance(probeMs);
    assert.equal(refreshed.length, 2 * probe);
  }
  assert.deepEqual(refreshed, [...streams, ...streams, ...streams]);
});

test("lanes have their own connections, which outlive each other, and share one if the member accepts no other", async (t) => {
  const server = new Http2Server({ clock: new ManualClock(), handler: new RecordingHandler() });
  let isAccepting = true;
  const { clock, upstream } = setUp(() => {
    if (!isAccepting) throw new Error("too many connections");
    const [near, far] = duplexPair();
    server.accept(far);
    return near;
  });
  t.after(() => upstream.destroy());
  const reach = async (lane: Lane) => {
    while (upstream.connection(lane) === undefined) await clock.yield().then(settled);
    return upstream.connection(lane)!;
  };
  const common = await reach("common");
  assert.equal(upstream.connection("renewals"), undefined);
  const renewals = await reach("renewals");
  assert.equal(upstream.connection("bulk"), undefined);
  const bulk = await reach("bulk");
  assert.equal(new Set([common, renewals, bulk]).size, 3);

  isAccepting = false;
  bulk.leave();
  assert.equal(upstream.connection("renewals"), renewals);
  renewals.leave();
  assert.equal(await reach("renewals"), common);
});
