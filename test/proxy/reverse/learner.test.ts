// With authentication, members withhold their status from the proxy, so a learner looks like any other member.
import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeServer, Rejection, streaming, unaryHandler } from "../../../src/client/core/testing/fake-server.ts";
import { etcdErrors, StatusCode } from "../../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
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
    const learner = await FakeServer.start(t, [
      withholdsStatus,
      unaryHandler(Put, () => {
        throw new Rejection(code, details);
      }),
      streaming(LeaseKeepAlive, (call) => call.emit("error", { code, details })),
    ]);
    const voter = await FakeServer.start(t, [
      withholdsStatus,
      unaryHandler(Put, () => PutResponse.create()),
      streaming(LeaseKeepAlive, (call) => call.on("data", () => call.write(LeaseKeepAliveResponse.create({ id: 1n })))),
    ]);
    const endpoints = [learner, voter].map(({ endpoint }) => `http://${endpoint}`).join();
    const proxy = await ProxyProcess.create({ args: ["--proxy-endpoints", endpoints] });
    t.after(() => proxy.dispose());
    proxy.run();
    await eventually("both members are used", async () => (proxy.log.match(/"state":"fit"/g) ?? []).length >= 2);

    const outcomes: string[] = [];
    // Each connection is assigned a member of its own.
    await eventually("a call has reached the learner", async () => {
      const client = new EtcdClient(proxy.endpoint);
      t.after(() => client.close());
      const outcome =
        method === Put
          ? await client.call(Put, PutRequest.create())
          : await client.exchange(LeaseKeepAlive, LeaseKeepAliveRequest.create({ id: 1n }));
      outcomes.push(outcome.kind);
      return learner.callsOf(method.path).length > 0;
    });
    assert.deepEqual(new Set(outcomes), new Set(["answered"]));
  });
}
