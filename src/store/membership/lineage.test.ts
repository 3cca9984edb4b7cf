import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { descendFrom, encodeLineage, findLineage } from "./lineage.ts";
import { computeClusterId } from "./member-id.ts";

const sha1 = (bytes: Buffer): Buffer => createHash("sha1").update(bytes).digest();
const child = descendFrom(findLineage(undefined, [2n, 1n]), { founders: [5n, 6n], nowMs: 100, sha1 });

test("restores keep the first cluster's members, and are ordered even if the clock goes back", () => {
  const parent = findLineage(encodeLineage(child), [5n, 6n, 7n]);
  assert.deepEqual(descendFrom(parent, { founders: [9n], nowMs: 50, sha1 }), {
    founders: [9n],
    restoredAtMs: 101,
    origin: [1n, 2n],
    ancestors: [computeClusterId([5n, 6n], sha1)],
  });
});

test("the lineage of another cluster, or a damaged one, counts as none", () => {
  for (const stored of [encodeLineage(child), Buffer.from("{"), Buffer.from("null")]) {
    assert.deepEqual(findLineage(stored, [8n]), { founders: [], restoredAtMs: 0, origin: [8n], ancestors: [] });
  }
});
