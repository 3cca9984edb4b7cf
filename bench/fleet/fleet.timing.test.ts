import assert from "node:assert/strict";
import { test } from "node:test";
import { Fleet } from "./fleet.ts";

test("200 proxies start, restart and renew their certificates at the same moment without an election", async (t) => {
  const fleet = await Fleet.create(t, 200);
  const terms = await fleet.readTerms();
  assert.equal(terms.length, 3);
  await fleet.restartAll();
  await fleet.waitUntilConfirmed();
  await fleet.restartAll();
  assert.deepEqual(await fleet.readTerms(), terms);
  await fleet.renewAll();
  assert.deepEqual(await fleet.readTerms(), terms);
  assert.equal(await fleet.countConnected(), 200);
});
