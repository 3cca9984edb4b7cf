import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../platform/host/index.ts";
import { LocalCalls, Metadata } from "../../wire/grpc/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { grpcMethods } from "./grpc-methods.ts";
import { openCall } from "./testing/caller.ts";
import { openGate } from "./testing/raw-call.ts";
import { watchService } from "./watch.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

test("a watch stream that fails on an invalid request releases its watchers", async () => {
  let closes = 0;
  const member = { openWatchStream: () => ({ close: () => closes++ }) } as unknown as Member;
  const methods = grpcMethods(
    watchService(member, { clock: new ManualClock(), metrics: new Metrics().etcd }),
    openGate(),
  );
  const call = new LocalCalls(methods, { clock: new ManualClock(), logger }).begin(
    services["etcdserverpb.Watch"].Watch.path,
    { metadata: new Metadata([]), timeoutMs: undefined, peer: openCall().peer },
  )!;
  assert.equal(closes, 0);
  await call.send(Buffer.from([0xff]), { isLast: false });
  await assert.rejects(call.next(), /failed to unmarshal/);
  assert.equal(closes, 1);
});
