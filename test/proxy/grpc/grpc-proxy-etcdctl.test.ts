// Upstream etcdctl prints the same through a proxy as directly.
import assert from "node:assert/strict";
import { test } from "node:test";
import { keyValueScenarios, proxiedInGate } from "../../bin/etcdctl/key-value-scenarios.ts";
import { normalize } from "../../bin/etcdctl/normalize.ts";
import { transcriptOf } from "../../bin/etcdctl/session.ts";
import { scenariosByTier } from "../../bin/etcdctl/steps.ts";
import { upstreamTranscript } from "../../bin/etcdctl/transcripts.ts";
import { asNewer } from "../../bin/etcdctl/versions.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startSubProgram } from "./support/sub-program.ts";

for (const scenario of scenariosByTier(keyValueScenarios, proxiedInGate)) {
  test(`etcdctl through a proxy: ${scenario.name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const server = await TestServer.start("upstream", scenario.serverArgs);
    t.after(() => server.stop());
    const proxy = await startSubProgram(t, "grpc-proxy", [
      "--endpoints",
      server.endpoint,
      "--advertise-client-url",
      "",
    ]);
    const through = normalize(await transcriptOf({ endpoint: proxy.address }, scenario));
    assert.equal(asNewer(through), asNewer(await upstreamTranscript(scenario)));
  });
}
