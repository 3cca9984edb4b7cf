// Goal: users, roles and permissions mean the same here, in upstream etcd, and in a cluster of both. Method: random
// programs run on a single upstream member and on clusters, one request after another, each on another member; the
// responses must be the same. TEST_SEED repeats a program.
// @mixed-versions

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { MemberKind } from "../../support/cluster/member.ts";
import { applianceMinor, waitForClusterVersion } from "../../support/cluster/versions.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { describeStep, drawProgram, ProgramRun } from "./support/programs.ts";

const steps = 400;

async function runBeside(t: TestContext, clients: readonly EtcdClient[]): Promise<void> {
  t.diagnostic(`TEST_SEED=${seed}`);
  const server = await TestServer.start("upstream");
  const reference = new EtcdClient(server.endpoint);
  try {
    const [subject, upstream] = [new ProgramRun(clients), new ProgramRun([reference])];
    const journal: string[] = [];
    for (const [place, step] of drawProgram(seed, steps).entries()) {
      journal.push(describeStep(step));
      const [appliance, theirs] = await Promise.all([subject.take(step), upstream.take(step)]);
      const text = `TEST_SEED=${seed}, step ${place}:\n${journal.slice(-30).join("\n")}`;
      assert.deepEqual(appliance, theirs, text);
    }
  } finally {
    reference.close();
    await server.stop();
  }
}

test("random programs get the responses of upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const server = await TestServer.start("appliance");
  const client = new EtcdClient(server.endpoint);
  t.after(async () => {
    client.close();
    await server.stop();
  });
  await runBeside(t, [client]);
});

const kinds: readonly MemberKind[] = ["appliance", "upstream", "appliance"];
for (const leading of ["upstream", "appliance"] as const) {
  test(`they get the same responses in a cluster of both, led by one that is ${leading}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    const members = kinds.map((kind) => ({ kind }));
    await Cluster.with({ members }, async (cluster) => {
      await cluster.moveLeader(cluster.of(leading)[0]!);
      // Before that, members of 3.4 and later ones may use different names for a token.
      await waitForClusterVersion(cluster, `3.${Math.min(upstreamMinor(), applianceMinor)}.0`);
      await runBeside(
        t,
        cluster.members.map(({ client }) => client),
      );
    });
  });
}
