// With authentication, members withhold their status from the proxy, so a learner looks like any other member.
import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeServer, Rejection, streaming, unaryHandler } from "../../../src/client/core/testing/fake-server.ts";
import { etcdErrors, StatusCode } from "../../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { LeaseKeepAliveRequest, LeaseKeepAliveResponse, PutRequest, PutResponse } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const withholdsStatus = unaryHandler(services["etcdserverpb.Maintenance"].Status, () => {
  throw new Rejection(etcdErrors.UserEmpty.code, etcdErrors.UserEmpty.message);
});
const details = etcdErrors.NotSupportedForLearner.message;

const calls = [
  { code: StatusCode.unavailable, method: Put },
  { code: StatusCode.failedPrecondition, method: Put },
  { code: StatusCode.failedPrecondition, method: LeaseKeepAlive },
];

for (const { code, method } of calls) {
  test(`${method.name} goes to a voter after a learner has rejected it with code ${code}`, async (t) => {
    // The proxy chooses at random, so the member that gets the first call is the learner.
    const called: number[] = [];
    const isLearner = (n: number) => called.push(n) > 0 && called[0] === n;
    const start = (n: number) =>
      FakeServer.start(t, [
        withholdsStatus,
        unaryHandler(Put, () => {
          if (isLearner(n)) throw new Rejection(code, details);
          return PutResponse.create();
        }),
        streaming(LeaseKeepAlive, (call) => {
          if (isLearner(n)) call.emit("error", { code, details });
          else call.on("data", () => call.write(LeaseKeepAliveResponse.create({ id: 1n }))).on("end", () => call.end());
        }),
      ]);
    const endpoints = [await start(0), await start(1)].map(({ endpoint }) => `http://${endpoint}`).join();
    const proxy = await ProxyProcess.create({ args: ["--proxy-endpoints", endpoints] });
    t.after(() => proxy.dispose());
    proxy.run();
    await eventually("both members are used", async () => (proxy.log.match(/"state":"fit"/g) ?? []).length >= 2);

    const outcome =
      method === Put
        ? await proxy.client.call(Put, PutRequest.create())
        : await proxy.client.exchange(LeaseKeepAlive, LeaseKeepAliveRequest.create({ id: 1n }));
    assert.deepEqual([outcome.kind, called.toSorted()], ["answered", [0, 1]]);
  });
}
