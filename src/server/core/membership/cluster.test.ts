import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields } from "../../../platform/base/index.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { type ConfState, EntryType } from "../../../raft/index.ts";
import { createMemoryBackend } from "../../../store/backend/testing/memory-backend.ts";
import {
  type ConfigurationChange,
  encodeClusterChange,
  encodeConfChange,
  loadMembership,
  type MembershipStore,
  versionRequest,
} from "../../../store/membership/index.ts";
import { etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import { Cluster } from "./cluster.ts";

const { InternalRaftRequest } = etcdserverpb;
const silent = () => undefined;
const logger = { debug: silent, info: silent, warn: silent, error: silent };
const ownId = 7n;
const publication = { name: "seven", clientUrls: ["http://seven:2379"] };

async function membershipWith(attributes: {
  readonly name: string;
  readonly clientUrls: readonly string[];
}): Promise<MembershipStore> {
  const membership = await loadMembership({ backend: await createMemoryBackend() });
  const member = { id: ownId, peerUrls: ["http://seven:2380"], isLearner: false, ...attributes };
  membership.applyConfiguration({ kind: "add", member });
  return membership;
}

async function emptyCluster(info: (message: string, fields?: LogFields) => void = silent): Promise<Cluster> {
  return new Cluster({
    membership: await membershipWith({ name: "", clientUrls: [] }),
    identity: { memberId: ownId, clusterId: 1n },
    expected: [],
    ownVersion: "3.5.17",
    logger: { ...logger, info },
    metrics: new Metrics().etcd,
  });
}

test("only a decreasing version is reported as lowered", async () => {
  const cluster = await emptyCluster();
  const heard: (string | undefined)[] = [];
  cluster.onVersionLowered(() => heard.push(cluster.version));
  for (const version of ["3.0.0", "3.5.0"]) cluster.applyV2(versionRequest(version));
  assert.deepEqual(heard, []);
  cluster.applyV2(versionRequest("3.4.0"));
  assert.deepEqual(heard, ["3.4.0"]);
});

test("entries that 3.4 cannot apply are reported if they follow the version that admits it", async () => {
  const cluster = await emptyCluster();
  let cuts = 0;
  cluster.onVersionLowered(() => {
    cuts++;
  });
  for (const version of ["3.5.0", "3.4.0"]) cluster.applyV2(versionRequest(version));
  assert.equal(cuts, 1);
  const late = encodeClusterChange({ kind: "attributes", id: ownId, attributes: publication });
  assert.ok(cluster.applyRequest(InternalRaftRequest.create(late)));
  assert.equal(cuts, 2);
});

test("a member older than its cluster is rejected, also when the cluster is upgraded later", async () => {
  const cluster = await emptyCluster();
  cluster.checkOwnVersion();
  cluster.applyV2(versionRequest("3.5.0"));
  cluster.checkOwnVersion();
  const rejection = /server version is lower than determined cluster version/;
  assert.throws(() => cluster.applyV2(versionRequest("3.6.0")), rejection);
  assert.throws(() => cluster.checkOwnVersion(), rejection);
  const outgrown = await membershipWith(publication);
  outgrown.applyCluster({ kind: "version", version: "3.6.0" });
  const other = await emptyCluster();
  assert.throws(() => other.replaceMembership(outgrown), rejection);
});

for (const isJoining of [false, true]) {
  test(`a ${isJoining ? "joining" : "repaired"} member connects to no former member or URL of the log`, async () => {
    const member = (id: bigint, url: string) => ({ id, peerUrls: [url], isLearner: false, name: "", clientUrls: [] });
    const [other, own] = [member(1n, "https://one:2380"), member(ownId, "https://seven:2380")];
    const changes: ConfigurationChange[] = [
      { kind: "add", member: member(1n, "http://one:2380") },
      { kind: "add", member: member(2n, "http://seven:2380") },
      { kind: "update", ...other },
      { kind: "remove", id: 2n },
      { kind: "add", member: own },
      { kind: "remove", id: 1n },
    ];
    const entries = changes.map((change, at) => {
      const data = raftpb.ConfChange.encode(encodeConfChange(change, 1n));
      return { term: 1, index: at + 1, type: EntryType.confChange, data };
    });
    const cluster = new Cluster({
      membership: await loadMembership({ backend: await createMemoryBackend() }),
      identity: { memberId: ownId, clusterId: 1n },
      expected: isJoining ? [other, own] : [],
      ownVersion: "3.5.17",
      logger,
      metrics: new Metrics().etcd,
    });
    cluster.expectReplay(isJoining ? [] : entries.slice(0, -1));
    for (const entry of entries) {
      assert.deepEqual(cluster.latestMembers(), [other, own]);
      assert.deepEqual(cluster.committedMembers(), isJoining ? cluster.members() : [other, own]);
      cluster.applyConfChange(entry, { isNew: true, learners: [], apply: () => ({}) as ConfState });
    }
    assert.deepEqual(cluster.latestMembers(), [own]);
  });
}

test("each change of the members is logged with the member's name, unless it is replayed", async () => {
  const lines: string[] = [];
  const cluster = await emptyCluster((message, fields) => void lines.push(`${message} ${fields?.name}`));
  const member = { id: 2n, name: "two", peerUrls: ["http://two:2380"], clientUrls: [], isLearner: true };
  const changes: ConfigurationChange[] = [
    { kind: "add", member },
    { kind: "promote", id: 2n },
    { kind: "remove", id: 2n },
  ];
  for (const isNew of [true, false]) {
    for (const [at, change] of changes.entries()) {
      const data = raftpb.ConfChange.encode(encodeConfChange(change, 1n));
      const entry = { term: 1, index: at + 1, type: EntryType.confChange, data };
      cluster.applyConfChange(entry, { isNew, learners: [], apply: () => ({}) as ConfState });
    }
  }
  assert.deepEqual(lines, ["added member two", "promote member two", "removed member two"]);
});
