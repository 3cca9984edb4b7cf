import assert from "node:assert/strict";
import { test } from "node:test";
import { validateChange } from "./validate-change.ts";

test("a committed removal of the last voter is rejected, as two concurrent removals can cause it", () => {
  const members = [false, true].map((isLearner, n) => ({
    id: BigInt(n + 1),
    name: "",
    peerUrls: [],
    clientUrls: [],
    isLearner,
  }));
  const view = {
    members: () => members,
    member: (wanted: bigint) => members.find(({ id }) => id === wanted),
    isRemoved: () => false,
  };
  assert.throws(() => validateChange(view, { kind: "remove", id: 1n }), { kind: "MemberNotEnoughStarted" });
  assert.doesNotThrow(() => validateChange(view, { kind: "remove", id: 2n }));
});
