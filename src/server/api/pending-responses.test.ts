import assert from "node:assert/strict";
import { test } from "node:test";
import { PendingResponses } from "./pending-responses.ts";

test("responses are accepted up to the limit, and again after others were read", () => {
  const pending = new PendingResponses(100);
  assert.ok(pending.add(60));
  assert.ok(pending.add(40));
  assert.ok(!pending.add(1));
  pending.remove(60);
  assert.ok(pending.add(60));
});

test("a single response may have any size", () => {
  const pending = new PendingResponses(100);
  assert.ok(pending.add(1_000));
  assert.ok(!pending.add(1));
  pending.remove(1_000);
  assert.ok(pending.add(1));
});
