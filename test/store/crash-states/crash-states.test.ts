import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { byTier, testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { hasCompiler, noCompiler } from "../../support/preload-library.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { type Harness, openHarness } from "./harness.ts";
import { runWorkloads } from "./run-workloads.ts";
import type { Workload } from "./workload.ts";
import { workloads } from "./workloads/index.ts";

/** TEST_SEED repeats the choices of a run; the timing of the servers still differs. */
const statesEach = byTier({ gate: 2, full: 5, explore: 20 });

let opened: Promise<Harness> | undefined;
after(async () => (await opened)?.dispose());

async function checkAll(t: TestContext, chosen: readonly Workload[]): Promise<void> {
  if (!hasCompiler()) return skipOutsideCi(t, noCompiler);
  opened ??= openHarness();
  const harness = await opened;
  const wrong: string[] = [];
  t.diagnostic(`TEST_SEED=${seed}`);
  await runWorkloads(
    chosen,
    { seed, states: statesEach * chosen.length },
    {
      laboratory: harness,
      onReport({ failures, lines }) {
        t.diagnostic(lines[0]!);
        if (failures > 0) wrong.push(...lines);
      },
    },
  );
  assert.equal(wrong.length, 0, `TEST_SEED=${seed}\n${wrong.join("\n")}`);
}

test("after any power cut, members start with every acknowledged write", (t) =>
  checkAll(
    t,
    workloads.filter(({ needsUpstream }) => !needsUpstream),
  ));

test("after any power cut, an import from upstream etcd is complete or recognisably unfinished", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await checkAll(
    t,
    workloads.filter(({ needsUpstream }) => needsUpstream),
  );
});
