// Goal: a member that is ahead of a reverted majority names the choice, and the remedy works as printed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { has, revertMajority } from "./revert-majority.ts";

test("while the leader's log is shorter, the member names the conflict, and the majority's history can be kept", async (t) => {
  const { m1, m3, diagnose, awaitFinding, run, listCommands } = await revertMajority(t, 1);
  const finding = await awaitFinding();
  assert.match(finding.text, /entries that the leader does not have; the other members were probably reverted/);
  const [save, replace] = listCommands(finding);
  await run(m3, save!);
  await run(m3, replace!);
  await m3.healthy();
  assert.deepEqual(await m3.content(), await m1.content());
  assert.equal(await has(m3, "newer"), false);
  assert.equal(await diagnose(), undefined);
});
