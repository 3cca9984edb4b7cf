import assert from "node:assert/strict";
import { test } from "node:test";
import { largestMinority, majorityOf, Voters } from "./voters.ts";

test("a minority elects no leader, whichever configuration change it knows", () => {
  for (let voters = 2; voters < 10; voters++) {
    assert.ok(largestMinority(voters) < majorityOf(voters - 1), `${voters} voters`);
  }
  assert.equal(largestMinority(5), 2);
});

test("during a change the old or the new configuration may apply", async () => {
  let ms = 0;
  const voters = new Voters([0, 1, 2]);
  const make = async (): Promise<void> => {
    ms = 20;
  };
  await voters.change([0, 1, 2, 3], { nowMs: () => (ms += 10), make });
  assert.deepEqual(voters.possibleAt(10), [[0, 1, 2]]);
  assert.deepEqual(voters.possibleAt(15), [
    [0, 1, 2],
    [0, 1, 2, 3],
  ]);
  assert.deepEqual(voters.possibleAt(31), [[0, 1, 2, 3]]);
});
