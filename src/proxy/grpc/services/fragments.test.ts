import assert from "node:assert/strict";
import { test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { Fragments } from "./fragments.ts";

test("complete revisions are delivered early if too many events are held, and a revision is never split", () => {
  const memory = unlimitedReservation();
  const fragments = new Fragments(35_000);
  const add = (revisions: readonly number[], fragment = true) => {
    const events = revisions.map((modRevision) =>
      mvccpb.Event.create({ kv: mvccpb.KeyValue.create({ modRevision, value: Buffer.alloc(10_000) }) }),
    );
    const result = fragments.add(etcdserverpb.WatchResponse.create({ events, fragment }), memory);
    return typeof result === "string" ? result : result.map(({ kv }) => kv!.modRevision);
  };
  assert.deepEqual(add([1, 2, 3]), []);
  assert.ok(memory.bytes > 30_000);
  assert.deepEqual(add([3]), [1, 2]);
  assert.deepEqual(add([3, 4], false), [3, 3, 3, 4]);
  assert.equal(memory.bytes, 0);
  assert.deepEqual([add([5, 5]), add([5, 5])], [[], "too large"]);
});
