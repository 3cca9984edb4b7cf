// The combinations of etcdctl and server that the gate omits.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { buildUpstream } from "../../../scripts/upstream/build-upstream.ts";
import { runCommand } from "../../support/command.ts";
import { requireUpstream } from "../../support/upstream.ts";
import type { Etcdctl } from "./session.ts";
import { recordedScenarios, recordedTranscript, runScenario, upstreamTranscript } from "./transcripts.ts";
import { asNewer } from "./versions.ts";

const etcdctl37: Etcdctl = (words, options) => runCommand(join(buildUpstream("3.7.5"), "etcdctl"), words, options);

for (const scenario of recordedScenarios) {
  test(`the appliance's etcdctl on upstream etcd: ${scenario.name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const actual = await runScenario(scenario, { tool: "appliance", server: "upstream" });
    assert.equal(asNewer(actual), asNewer(await upstreamTranscript(scenario)));
  });

  test(`upstream etcdctl 3.7.5 on the appliance: ${scenario.name}`, async () => {
    const actual = await runScenario(scenario, { tool: etcdctl37, server: "appliance" });
    const expected = recordedTranscript("3.7.5", scenario);
    assert.equal(actual, expected);
  });
}
