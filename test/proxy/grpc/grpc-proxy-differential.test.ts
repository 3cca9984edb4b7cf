// Random sequences of operations: clients cannot tell whether they talk to a member or to a proxy in front of it.
import { test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { type ComparedPair, compareSequences } from "../../conformance/compare-sequences.ts";
import { sequences } from "../../conformance/random-sequences.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { launchSubProgram } from "./support/sub-program.ts";

/** A proxy in front of one member of upstream etcd, and another member. */
async function start(flags: readonly string[]): Promise<ComparedPair> {
  const [behind, upstream] = await Promise.all([TestServer.start("upstream"), TestServer.start("upstream")]);
  const proxy = await launchSubProgram("grpc-proxy", ["--endpoints", behind.endpoint, ...flags]);
  return {
    subject: { endpoint: proxy.address },
    upstream,
    get logTail() {
      return proxy.process.log.tail;
    },
    stop: async () => {
      await Promise.all([proxy.process.stop(), behind.stop(), upstream.stop()]);
    },
  };
}

/** Proxies of both kinds, each in front of its own member. */
async function startProxies(): Promise<ComparedPair> {
  const [own, upstream] = await Promise.all([start([]), TestServer.start("upstream")]);
  const flags = ["--endpoints", upstream.endpoint];
  const proxy = await launchSubProgram("grpc-proxy", flags, { kind: "upstream" });
  return {
    ...own,
    upstream: { endpoint: proxy.address },
    isUpstreamProxied: true,
    stop: async () => {
      await Promise.all([own.stop(), proxy.process.stop(), upstream.stop()]);
    },
  };
}

// In the gate, the sequences with watchers below cover these two: they have the same operations.
if (byTier({ gate: false, full: true })) {
  test("random sequences get the same responses as through an upstream proxy", async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    await compareSequences(t, sequences.ofKeys, { count: 100, start: startProxies });
  });

  test("random sequences on keys and leases get the same responses through a proxy", async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    await compareSequences(t, sequences.withoutWatch, { count: 150, start: () => start([]) });
  });
}

test("random sequences with watchers get the same responses and events through a proxy", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await compareSequences(t, sequences.withWatch, {
    count: byTier({ gate: 10, full: 20, explore: 50 }),
    start: () => start([]),
  });
});

test("random sequences get the same responses in a namespace", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const namespaced = async () => {
    return { ...(await start(["--namespace", "one/"])), isNamespaced: true };
  };
  await compareSequences(t, sequences.withWatch, {
    count: byTier({ gate: 10, full: 20, explore: 50 }),
    start: namespaced,
  });
});
