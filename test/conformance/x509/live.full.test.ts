import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier, testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { generateChains } from "./generate-chains.ts";
import { accepted, askGo, findRejection } from "./verdicts.ts";

test("the verifier and Go agree on new chains", (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  const chains = generateChains(testSeed, byTier({ gate: 2_500, full: 2_500, explore: 10_000 }));
  const verdicts = askGo(chains);
  const rejections = chains.map(findRejection);
  const differences = rejections.flatMap((rejection, at) =>
    (rejection === undefined) === (verdicts[at] === accepted)
      ? []
      : [`chain ${at}: Go: ${verdicts[at]}; appliance: ${rejection?.message ?? accepted}`],
  );
  assert.deepEqual(differences, [], `seed ${testSeed}`);
  const outcomes = Map.groupBy(rejections, (rejection) => rejection?.problem ?? accepted);
  t.diagnostic([...outcomes].map(([outcome, { length }]) => `${outcome}: ${length}`).join(", "));
  assert.ok(outcomes.get(accepted)!.length > chains.length / 4, "too few chains are valid");
  assert.ok(outcomes.size >= 13, "too few reasons occur");
});
