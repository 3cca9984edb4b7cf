import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { services } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import { Cluster } from "./cluster.ts";

const { Put } = services["etcdserverpb.KV"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const logger = { debug() {}, info() {}, warn() {}, error() {} };

async function connectTo(t: TestContext, serve: (stream: ServerHttp2Stream) => void): Promise<Cluster> {
  const member = createServer().on("stream", (stream: ServerHttp2Stream) => serve(stream.on("error", () => {})));
  await once(member.listen(0, "127.0.0.1"), "listening");
  const endpoints = [`127.0.0.1:${(member.address() as AddressInfo).port}`];
  const cluster = new Cluster({ endpoints }, { clock: new ManualClock(), logger });
  t.after(() => {
    cluster.close();
    member.close();
  });
  return cluster;
}

test("a call that the member drops fails with Unavailable", async (t) => {
  const cluster = await connectTo(t, (stream) => stream.destroy(new Error("dropped")));
  await assert.rejects(cluster.forward(Put.path, Buffer.alloc(0)), { code: 14, message: /INTERNAL_ERROR/ });
});

test("light and heavy clients have separate connections for their renewals and for their other calls", async (t) => {
  const sessions: unknown[] = [];
  const cluster = await connectTo(t, (stream) => {
    sessions.push(stream.session);
    stream.respond({ "content-type": "application/grpc", "grpc-status": "3" }, { endStream: true });
  });
  const [light, heavy] = [unlimitedReservation(), unlimitedReservation()];
  heavy.charge(proxyLimits.lightClientBytesMax + 1);
  for (const memory of [light, heavy, light]) {
    for (const { path } of [Put, LeaseKeepAlive])
      await assert.rejects(cluster.forward(path, Buffer.alloc(0), { memory }));
  }
  assert.deepEqual(
    sessions.map((session) => sessions.indexOf(session)),
    [0, 1, 2, 3, 0, 1],
  );
});
