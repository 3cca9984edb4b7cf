import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeEntry, etcdserverpb } from "../../../wire/protobuf/index.ts";
import { PendingRevocations } from "./pending-revocations.ts";

const { InternalRaftRequest, LeaseRevokeRequest, PutRequest } = etcdserverpb;
const revoke = (id: bigint) =>
  encodeEntry(InternalRaftRequest.create({ leaseRevoke: LeaseRevokeRequest.create({ id }) }));
const put = encodeEntry(InternalRaftRequest.create({ put: PutRequest.create({ key: Buffer.from("a"), lease: 7n }) }));

test("a revocation counts from its commit until it is applied", () => {
  const all = [Buffer.alloc(0), revoke(5n), put, revoke(6n), revoke(5n)].map((data, at) => ({
    type: 0 as const,
    term: 1,
    index: at + 1,
    data,
  }));
  const log = { firstIndex: 1, appliedIndex: 0, entries: (lo: number, hi: number) => all.slice(lo - 1, hi - 1) };
  const pending = new PendingRevocations(log);
  const revoked = (committed: number) => [5n, 6n, 7n].filter((id) => pending.mayRevoke(id, committed));
  assert.deepEqual([revoked(1), revoked(3), revoked(5)], [[], [5n], [5n, 6n]]);
  log.appliedIndex = 4;
  assert.deepEqual(revoked(5), [5n]);
  log.appliedIndex = 5;
  assert.deepEqual(revoked(5), []);
  log.firstIndex = 9;
  assert.deepEqual(revoked(8), [5n, 6n, 7n], "a snapshot may have revoked any");
});
