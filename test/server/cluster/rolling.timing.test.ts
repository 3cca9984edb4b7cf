import assert from "node:assert/strict";
import { test } from "node:test";
import { electionTimeoutMs, replaceAndRevert } from "../../support/cluster/rolling-replacement.ts";
import { requireUpstream } from "../../support/upstream.ts";

test("a replacement of all members stalls writes for less than two election timeouts", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const stalledMs = await replaceAndRevert(t);
  assert.ok(stalledMs < 2 * electionTimeoutMs, `writes stalled for ${stalledMs} ms in all`);
});
