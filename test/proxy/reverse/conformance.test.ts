// Goal: through a proxy, a server is indistinguishable from itself. Method: upstream's etcdctl, Python's client, random
// sequences and JSON streams go to one upstream server directly and to another one through a proxy; all responses must
// be the same.

import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fc } from "../../../src/platform/base/testing/fast-check.ts";
import { byTier, testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { keyValueScenarios, proxiedInGate } from "../../bin/etcdctl/key-value-scenarios.ts";
import { memberScenarios } from "../../bin/etcdctl/member-scenarios.ts";
import { transcriptOf } from "../../bin/etcdctl/session.ts";
import { scenariosByTier } from "../../bin/etcdctl/steps.ts";
import { Lockstep } from "../../conformance/lockstep.ts";
import { runSequence, sequences } from "../../conformance/random-sequences.ts";
import { requestJson } from "../../server/json-gateway/json-client.ts";
import { chunkedStream, type LineStream, websocketStream } from "../../server/json-gateway/line-streams.ts";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startProxiedServer } from "./support/proxied-server.ts";

const sequenceCount = byTier({ gate: 8, full: 20, explore: 75 });
const scenarios = scenariosByTier([...keyValueScenarios, ...memberScenarios], proxiedInGate);

interface Sides {
  /** A server behind a proxy. */
  readonly subject: { readonly endpoint: string };
  /** Another one, without. */
  readonly upstream: { readonly endpoint: string };
}

async function startSides(
  t: TestContext,
  { behind = "upstream", args = [] }: { behind?: ServerKind; args?: readonly string[] } = {},
): Promise<Sides> {
  // IDs follow from the advertised addresses, so both advertise the same.
  const place = { client: await freeAddress(), peer: await freeAddress() };
  const [{ proxy }, upstream] = await Promise.all([
    startProxiedServer(t, behind, { args, place }),
    TestServer.start("upstream", args, { advertised: place }),
  ]);
  t.after(() => upstream.stop());
  return { subject: proxy, upstream };
}

for (const scenario of scenarios) {
  test(`etcdctl through a proxy: ${scenario.name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const { subject, upstream } = await startSides(t, { args: scenario.serverArgs ?? [] });
    const [through, direct] = await Promise.all([transcriptOf(subject, scenario), transcriptOf(upstream, scenario)]);
    assert.equal(through, direct);
  });
}

test("random sequences with watchers get the same responses and events through a proxy", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  t.diagnostic(`TEST_SEED=${seed}`);
  const lockstep = new Lockstep(await startSides(t));
  t.after(() => lockstep.close());
  let count = 0;
  for (const operations of await fc.sample(sequences.withWatch, { seed, numRuns: sequenceCount })) {
    try {
      await runSequence(lockstep, operations);
    } catch (error) {
      throw new Error(`sequence ${count}: ${error}\n${lockstep.journal}`, { cause: error });
    }
    count++;
  }
});

test("Python's etcd3 gets the same responses through a proxy to the appliance", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const python = requireUpstream(t, "python3-etcd3");
  if (python === undefined) return;
  const { subject, upstream } = await startSides(t, { behind: "appliance" });
  const script = join(import.meta.dirname, "../../client/third-party/operations.py");
  const [through, direct] = await Promise.all(
    [subject, upstream].map(({ endpoint }) =>
      runCommand(python, [script, ...endpoint.split(":")], { timeoutMs: 60_000 }),
    ),
  );
  assert.equal(through!.stdout, direct!.stdout);
  assert.deepEqual({ stderr: through!.stderr, exit: through!.exit }, { stderr: "", exit: 0 });
});

const base64 = (text: string) => Buffer.from(text).toString("base64");

for (const [name, open] of Object.entries({ chunkedStream, websocketStream })) {
  test(`JSON watches pass a proxy while they run: ${name}`, async (t) => {
    const { proxy } = await startProxiedServer(t, "appliance");
    const stream: LineStream = await open(proxy.endpoint, "/v3/watch");
    t.after(() => stream.close());
    for (const key of ["a", "b"]) {
      stream.send({ create_request: { key: base64(key) } });
      assert.match((await stream.next()) ?? "", /"created":true/);
      const body = JSON.stringify({ key: base64(key), value: base64(`value of ${key}`) });
      assert.equal((await requestJson(proxy.endpoint, { path: "/v3/kv/put", body })).status, 200);
      assert.match((await stream.next()) ?? "", new RegExp(base64(`value of ${key}`)));
    }
  });
}
