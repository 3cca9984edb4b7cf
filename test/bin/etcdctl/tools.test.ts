// On the appliance, its etcdctl prints what upstream etcdctl 3.4 and 3.7 have printed on upstream etcd. Where versions
// differ, it follows 3.5; see versions.ts and changes-3.7.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutChangesOf37 } from "./changes-3.7.ts";
import { userScenarios } from "./tool-scenarios.ts";
import { recordedScenarios, recordedTranscript, runScenario } from "./transcripts.ts";
import { asNewer } from "./versions.ts";

for (const scenario of recordedScenarios) {
  test(`the appliance's etcdctl: ${scenario.name}`, async (t) => {
    const actual = await runScenario(scenario, { tool: "appliance", server: "appliance" });
    await t.test("as 3.7.5", () => {
      const expected = recordedTranscript("3.7.5", scenario);
      assert.equal(withoutChangesOf37(actual), withoutChangesOf37(expected));
    });
    // A server of 3.4 checks no permissions for move-leader, compaction and member list.
    if (userScenarios.includes(scenario)) return;
    await t.test("as 3.4.23", () => {
      assert.equal(asNewer(actual), asNewer(recordedTranscript("3.4.23", scenario)));
    });
  });
}
