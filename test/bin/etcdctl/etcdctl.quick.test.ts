// For upstream etcdctl, the two servers must be indistinguishable: on the appliance it prints what it has printed on
// upstream etcd.
import assert from "node:assert/strict";
import { test } from "node:test";
import { requireUpstream } from "../../support/upstream.ts";
import { authScenarios } from "./auth-scenarios.ts";
import { keyValueScenarios } from "./key-value-scenarios.ts";
import { memberScenarios } from "./member-scenarios.ts";
import { scenariosByTier } from "./steps.ts";
import { runScenario, upstreamTranscript } from "./transcripts.ts";
import { withoutServerChanges } from "./versions.ts";

/**
 * The gate has one for each group of commands. It runs all scenarios with the appliance's etcdctl, in
 * tools.test.ts.
 */
const scenarios = scenariosByTier(
  [...keyValueScenarios, ...memberScenarios, ...authScenarios],
  [
    "get reads history until it is compacted",
    "put keeps the value or the lease if requested",
    "txn runs every kind of operation in order",
    "lease grants, lists, keeps alive and revokes",
    "alarm reports that the space is used up until it is disarmed",
    "defrag keeps every key",
    "member list shows the default member",
    "authentication is enabled and disabled",
  ],
);

for (const scenario of scenarios) {
  test(`upstream etcdctl: ${scenario.name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const expected = await upstreamTranscript(scenario);
    assert.doesNotMatch(expected, /\(unexpected\)/, "upstream etcd does what the scenario expects");
    const actual = await runScenario(scenario, { tool: "upstream", server: "appliance" });
    assert.equal(withoutServerChanges(actual), withoutServerChanges(expected));
  });
}
