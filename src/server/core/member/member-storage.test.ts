import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { applyRequest } from "../../../store/apply/index.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { MemberStorage } from "./member-storage.ts";

const { InternalRaftRequest, PutRequest } = etcdserverpb;

test("an empty store reports the same size as upstream etcd's, and a larger one its own", async () => {
  const state = await openState();
  const storage = new MemberStorage({ state, clock: new ManualClock() });
  assert.deepEqual([storage.sizeBytes, storage.sizeInUseBytes], [20_480, 16_384]);
  const put = PutRequest.create({ key: Buffer.from("a"), value: Buffer.alloc(30_000) });
  applyRequest(state, InternalRaftRequest.create({ put }));
  assert.equal(storage.sizeBytes, state.store.sizeBytes);
  assert.ok(storage.sizeInUseBytes > 30_000);
});
