// Random sequences of operations must get the same responses and events from both servers. A failure shows how to
// repeat it:
//
//     TEST_SEED=<seed> ETCD_DIFFERENTIAL_PATH=<path> npm test -- test/conformance/differential.test.ts
import { test } from "node:test";
import { byTier } from "../../src/platform/base/testing/test-run.ts";
import { startPair, stopPair } from "../support/pair.ts";
import { requireUpstream } from "../support/upstream.ts";
import { type ComparedPair, compareSequences } from "./compare-sequences.ts";
import { sequences } from "./random-sequences.ts";

async function start(): Promise<ComparedPair> {
  const pair = await startPair();
  return {
    ...pair,
    get logTail() {
      return pair.subject.logTail;
    },
    stop: () => stopPair(pair),
  };
}

test("random sequences on keys and leases get the same responses as from upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await compareSequences(t, sequences.withoutWatch, { count: byTier({ gate: 40, full: 120, explore: 1_000 }), start });
});

test("random sequences with watchers get the same responses and events as from upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await compareSequences(t, sequences.withWatch, { count: byTier({ gate: 15, full: 40, explore: 200 }), start });
});
