import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../platform/base/index.ts";
import { emptyConfState } from "../../raft/index.ts";
import { emptyBackend } from "../../server/core/testing/random-state.ts";
import { silentLogger } from "../apply/testing/key-space.ts";
import { type ClusterMember, encodeV2State, loadMembership } from "../membership/index.ts";
import { adoptMembers } from "./adopt-members.ts";

const member = (id: bigint, name = `m${id}`): ClusterMember => ({
  id,
  name,
  peerUrls: [`http://${name}:2380`],
  clientUrls: [],
  isLearner: false,
});

async function storeWith(ids: readonly bigint[], version?: string) {
  const membership = await loadMembership({ backend: await emptyBackend() });
  for (const id of ids) membership.applyConfiguration({ kind: "add", member: member(id) });
  if (version !== undefined) membership.applyCluster({ kind: "version", version });
  return membership;
}

function snapshotOf(voters: readonly bigint[], data: Buffer) {
  return { data, metadata: { index: 9, term: 2, confState: { ...emptyConfState, voters } } };
}

const treeOf = (ids: readonly bigint[], removed: readonly bigint[] = []): Buffer =>
  encodeV2State({
    members: () => ids.map((id) => member(id, `tree${id}`)),
    removedIds: () => removed,
    clusterVersion: "3.4.0",
  });

const noData = Buffer.alloc(0);

test("a store whose members match the configuration is used, whatever the tree contains", async () => {
  const membership = await storeWith([1n, 2n], "3.5.0");
  adoptMembers(membership, snapshotOf([1n, 2n], treeOf([1n, 2n, 3n])), silentLogger);
  assert.deepEqual(
    membership.members().map(({ name }) => name),
    ["m1", "m2"],
  );
  assert.deepEqual(membership.removedIds(), []);
  adoptMembers(membership, snapshotOf([1n, 2n], noData), silentLogger);
  assert.equal(membership.clusterVersion, "3.5.0");
});

test("the tree fills a store without members", async () => {
  const membership = await storeWith([]);
  adoptMembers(membership, snapshotOf([4n, 5n], treeOf([4n, 5n], [6n])), silentLogger);
  assert.deepEqual(
    membership.members().map(({ name }) => name),
    ["tree4", "tree5"],
  );
  assert.deepEqual(membership.removedIds(), [6n]);
  assert.equal(membership.clusterVersion, "3.4.0");
});

test("removed members still in the store are removed if the tree matches the configuration", async () => {
  const membership = await storeWith([1n, 2n, 3n], "3.5.0");
  adoptMembers(membership, snapshotOf([1n, 2n], treeOf([1n, 2n])), silentLogger);
  assert.deepEqual(
    membership.members().map(({ id }) => id),
    [1n, 2n],
  );
  assert.ok(membership.isRemoved(3n));
  assert.equal(membership.clusterVersion, "3.5.0");
});

test("if neither matches the configuration the store is kept, and a warning is logged", async () => {
  const warnings: string[] = [];
  const logger: Logger = { ...silentLogger, warn: (message) => warnings.push(message) };
  const membership = await storeWith([1n, 2n]);
  adoptMembers(membership, snapshotOf([1n, 9n], treeOf([1n])), logger);
  assert.deepEqual(
    membership.members().map(({ id }) => id),
    [1n, 2n],
  );
  adoptMembers(membership, snapshotOf([1n, 2n], Buffer.from("{")), logger);
  assert.deepEqual(warnings, [
    "the snapshot's members do not match its raft configuration",
    "the snapshot's v2 tree cannot be read",
  ]);
});

test("a snapshot without any members is rejected", async () => {
  const membership = await storeWith([]);
  assert.throws(() => adoptMembers(membership, snapshotOf([1n], noData), silentLogger), { code: "snapshot-refused" });
});
