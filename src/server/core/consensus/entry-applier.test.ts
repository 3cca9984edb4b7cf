import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import type { DeleteRangeResult, ReplicatedCluster } from "../../../store/apply/index.ts";
import { type KeySpaceOptions, openState, silentLogger } from "../../../store/apply/testing/key-space.ts";
import { etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import { entrySpillBytes, longEntryMs } from "../options/limits.ts";
import { EntryApplier } from "./entry-applier.ts";
import { type Proposal, Proposals } from "./proposals.ts";

const {
  DeleteRangeRequest,
  InternalRaftRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  Request,
  RequestHeader,
} = etcdserverpb;
const { ConfChange } = raftpb;

interface StartOptions extends KeySpaceOptions {
  readonly consistentIndex?: number;
}

async function startApplier({ consistentIndex = 0, ...options }: StartOptions = {}) {
  const seen: string[] = [];
  const cluster: ReplicatedCluster = {
    version: "3.7.0",
    applyRequest: () => undefined,
    applyV2: (request) => void seen.push(`v2 ${request.path}`),
  };
  const state = await openState({ cluster, ...options });
  const clock = new ManualClock();
  const lost: Proposal[] = [];
  const proposals = new Proposals({
    clock,
    timeoutError: () => etcdError("Timeout"),
    lost: (proposal) => lost.push(proposal),
  });
  const propose = (data: Buffer, id = 0n): { proposal: Proposal; response: Promise<unknown> } => {
    const { promise: response, resolve, reject } = Promise.withResolvers<unknown>();
    const times = { startedMs: 0, deadlineMs: 7_000 };
    const nowhere = () => ({ kind: "dropped", reason: "noLeader" }) as const;
    const proposal = { id, data, asLeader: false, ...times, propose: nowhere, resolve, reject };
    return { proposal, response };
  };
  const failures: unknown[] = [];
  const applier = new EntryApplier({
    state,
    hashPassword: async (password) => btoa(password),
    proposals,
    clock,
    logger: state.logger,
    consistentIndex,
    appliedIndex: 0,
    backendBacklogBytesMax: 64 << 20,
    hooks: {
      confChange: (entry) => {
        seen.push(`conf change ${entry.index}`);
        return "changed";
      },
      applied: (index) => seen.push(`applied ${index}`),
      spaceExhausted: () => seen.push("space exhausted"),
      raised: () => undefined,
      compacted: () => seen.push("compacted"),
      failed: (error) => failures.push(error),
      took: () => undefined,
    },
  });
  return { state, clock, proposals, propose, lost, applier, seen, failures };
}

function entryOf(index: number, data: Buffer, type: Entry["type"] = EntryType.normal): Entry {
  return { index, term: 2, type, data };
}

function put(key: string, value: string | Buffer = "v"): Buffer {
  const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
  return InternalRaftRequest.encode(InternalRaftRequest.create({ put: request }));
}

test("the entries of a tick are applied in one slice, together with the store's index", async () => {
  const { state, applier, seen } = await startApplier();
  applier.enqueue([entryOf(1, put("a")), entryOf(2, put("b")), entryOf(3, Buffer.alloc(0))]);
  assert.deepEqual(seen, ["applied 3"]);
  assert.equal(state.store.currentRevision, 3);
  assert.deepEqual(state.backend.consistentIndex, { index: 3, term: 2 });
  assert.deepEqual([applier.applied, applier.appliedTerm], [3, 2]);
});

test("what the store already contains is not applied again", async () => {
  const { state, applier, seen } = await startApplier({ consistentIndex: 2 });
  applier.enqueue([entryOf(1, put("a")), entryOf(2, put("b"))]);
  assert.equal(state.store.currentRevision, 1);
  assert.deepEqual(state.backend.consistentIndex, { index: 0, term: 0 }, "not set back");
  applier.enqueue([entryOf(3, put("c"))]);
  assert.equal(state.store.currentRevision, 2);
  assert.deepEqual(seen, ["applied 2", "applied 3"]);
});

test("configuration changes reach the raft node even if the store already contains them", async () => {
  const { applier, seen } = await startApplier({ consistentIndex: 5 });
  applier.enqueue([entryOf(1, Buffer.alloc(0), EntryType.confChange)]);
  assert.deepEqual(seen, ["conf change 1", "applied 1"]);
});

test("a proposal gets the result of its own entry, and is lost if another entry replaced it", async () => {
  const { proposals, propose, lost, applier } = await startApplier();
  const own = propose(put("a"));
  proposals.logged(own.proposal, { index: 1, term: 2 });
  const unlucky = propose(put("b"));
  proposals.logged(unlucky.proposal, { index: 2, term: 1 });
  applier.enqueue([entryOf(1, put("a")), entryOf(2, put("of another leader"))]);
  assert.equal(((await own.response) as { readonly revision: number }).revision, 2);
  assert.deepEqual(lost, [unlucky.proposal]);
  assert.equal(proposals.count, 0);
});

test("a proposal sent to the leader gets the result of the entry with its id", async () => {
  const { proposals, propose, applier } = await startApplier();
  const header = RequestHeader.create({ id: 7n });
  const request = PutRequest.create({ key: Buffer.from("a") });
  const data = InternalRaftRequest.encode(InternalRaftRequest.create({ header, put: request }));
  const own = propose(data, 7n);
  proposals.forwarded(own.proposal);
  applier.enqueue([entryOf(1, put("b")), entryOf(2, Buffer.from(data)), entryOf(3, data)]);
  assert.equal(((await own.response) as { readonly revision: number }).revision, 3);
});

test("v2 requests and configuration changes are identified by their ids too", async () => {
  const { proposals, propose, applier } = await startApplier();
  const legacy = Request.encode(Request.create({ id: 8n, method: "PUT", path: "/0/version" }));
  const change = ConfChange.encode(ConfChange.create({ id: 9n, nodeId: 1n }));
  const publication = propose(legacy, 8n);
  const addition = propose(change, 9n);
  proposals.forwarded(publication.proposal);
  proposals.forwarded(addition.proposal);
  applier.enqueue([entryOf(1, change, EntryType.confChange), entryOf(2, legacy)]);
  await publication.response;
  assert.equal(await addition.response, "changed");
});

test("a rejected entry changes nothing, and only its proposer gets the error", async () => {
  const { state, proposals, propose, applier, failures } = await startApplier();
  const request = PutRequest.create({ key: Buffer.from("a"), lease: 404n });
  const data = InternalRaftRequest.encode(InternalRaftRequest.create({ put: request }));
  const { proposal, response } = propose(data);
  proposals.logged(proposal, { index: 1, term: 2 });
  applier.enqueue([entryOf(1, data)]);
  await assert.rejects(response, { message: "etcdserver: requested lease not found" });
  assert.equal(state.store.currentRevision, 1);
  assert.equal(applier.applied, 1);
  assert.deepEqual(failures, []);
});

test("an entry without a key is rejected instead of stopping the member", async () => {
  const { applier, failures } = await startApplier();
  applier.enqueue([entryOf(1, put(""))]);
  assert.deepEqual([applier.applied, failures], [1, []]);
});

test("an entry that cannot be decoded stops the member, which names it, instead of being skipped", async () => {
  const { state, applier, failures } = await startApplier();
  const damaged = Buffer.from("22020a09", "hex");
  applier.enqueue([entryOf(1, put("a")), entryOf(2, damaged), entryOf(3, put("b"))]);
  assert.match(String(failures), /Cannot apply log entry 2 \(term 2, type unknown\): Cannot decode/);
  assert.deepEqual([applier.applied, state.store.currentRevision], [1, 2]);
});

test("an entry that takes long is logged once, with its index and type", async () => {
  const warnings: unknown[] = [];
  const logger = { ...silentLogger, warn: (...line: unknown[]) => void warnings.push(line) };
  const { applier, clock } = await startApplier({ stepKeys: 1, logger });
  applier.enqueue([..."abcdefghijklmnopqrstuvwxy"].map((key, n) => entryOf(n + 1, put(key))));
  let elapsedMs = 0;
  clock.monotonicMs = () => {
    elapsedMs += longEntryMs / 4;
    return elapsedMs;
  };
  applier.enqueue([entryOf(26, deletion("a", "z"))]);
  while (applier.applied < 26) await clock.yield();
  const entry = { index: 26, term: 2, type: "deleteRange" };
  assert.deepEqual(warnings, [["still applying a log entry", entry]]);
});

test("an entry above the quota is applied, but its proposer and the member are notified", async () => {
  const { state, proposals, propose, applier, seen } = await startApplier({ quotaBytes: 300 });
  const data = put("a", "x".repeat(100));
  const { proposal, response } = propose(data);
  proposals.logged(proposal, { index: 1, term: 2 });
  applier.enqueue([entryOf(1, data)]);
  await assert.rejects(response, { message: "etcdserver: mvcc: database space exceeded", createdRevision: 2 });
  assert.equal(state.store.currentRevision, 2);
  assert.ok(seen.includes("space exhausted"));
});

test("a request in the v2 encoding is passed on", async () => {
  const { applier, seen } = await startApplier();
  const request = Request.create({ method: "PUT", path: "/0/version", val: "3.5.0" });
  applier.enqueue([entryOf(1, Request.encode(request))]);
  assert.deepEqual(seen, ["v2 /0/version", "applied 1"]);
});

test("an entry that needs a page from disk is applied in order, after waiting for it", async () => {
  const { state, clock, applier, failures } = await startApplier({ pageCacheBytesMax: 70_000 });
  const large = Buffer.alloc(20_000, 1);
  const writes = Array.from({ length: 40 }, (_, n) => entryOf(n + 1, put(`k${n}`, large)));
  applier.enqueue(writes);
  while (applier.applied < writes.length) await clock.yield();
  await state.backend.commit({ sync: true });
  const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l"), prevKv: true };
  const deletion = InternalRaftRequest.encode(
    InternalRaftRequest.create({ deleteRange: DeleteRangeRequest.create(range) }),
  );
  applier.enqueue([entryOf(41, deletion)]);
  applier.enqueue([entryOf(42, put("after"))]);
  while (applier.applied < 42) await clock.yield();
  assert.deepEqual(failures, []);
  assert.equal(state.store.keyCount, 1);
  assert.equal(state.store.currentRevision, 43);
});

function deletion(key: string, rangeEnd: string, prevKv = false): Buffer {
  const range = { key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd), prevKv };
  const request = InternalRaftRequest.create({ deleteRange: DeleteRangeRequest.create(range) });
  return InternalRaftRequest.encode(request);
}

/** An applier that has put a to e and deletes them, two per tick; the first step is done. */
async function startDeleting() {
  const started = await startApplier({ stepKeys: 2 });
  const { applier, proposals, propose, state, seen } = started;
  applier.enqueue([..."abcde"].map((key, n) => entryOf(n + 1, put(key))));
  await state.backend.commit();
  const own = propose(deletion("a", "z", true));
  proposals.logged(own.proposal, { index: 7, term: 2 });
  seen.length = 0;
  applier.enqueue([entryOf(6, put("f")), entryOf(7, deletion("a", "z", true)), entryOf(8, put("g"))]);
  return { ...started, response: own.response };
}

const everything = { key: "a", end: "z", revision: 0, limit: 0, countOnly: false };

test("a delete of many keys runs in steps, and is visible only after the last", async () => {
  const { state, applier, clock, seen, response } = await startDeleting();
  const { store, backend } = state;
  const hashBefore = store.hashKv(7);
  const writes: string[] = [];
  let isCommitted = false;
  const committed = backend.commit({ sync: true }).then(() => {
    isCommitted = true;
  });
  const snapshot = backend.snapshot();
  // The first steps read the previous key-values for the response.
  while (store.state("a") !== "changing") await clock.yield();
  store.onChanges(({ revision, changes }) => writes.push(`${revision}: ${changes.length}`));
  for (let turn = 0; turn < 2; turn++) {
    assert.deepEqual([applier.applied, store.currentRevision], [6, 7]);
    const found = store.range(everything);
    assert.ok(found.kind === "found" && found.count === 6 && found.payloads.length === 6);
    assert.deepEqual(
      [store.state("a"), store.state("f")],
      ["changing", { createRevision: 7, modRevision: 7, version: 1 }],
    );
    const changes = store.changesFrom(7, { revisionsMax: 10, bytesMax: 1_000 });
    assert.ok(changes.kind === "found" && changes.changes.length === 1 && changes.next === 8);
    assert.deepEqual([isCommitted, writes], [false, []]);
    await clock.yield();
  }
  const { deleted, previous, revision } = (await response) as DeleteRangeResult;
  assert.deepEqual([deleted, previous.length, revision], [6, 6, 8]);
  assert.deepEqual(seen, ["applied 6", "applied 7", "applied 8"]);
  assert.deepEqual(writes, ["8: 6", "9: 1"]);
  assert.deepEqual([store.keyCount, store.state("a")], [1, undefined]);
  await committed;
  assert.deepEqual((await snapshot).consistentIndex.index, 8);
  assert.equal((await store.hashKv(7)).hash, (await hashBefore).hash);
});

test("requests for the whole state wait for the end of a delete", async () => {
  const { state, applier, clock } = await startDeleting();
  const asked = [
    state.store.hashAll().then(() => applier.applied),
    state.backend.checkpoint().then(() => applier.applied),
    Promise.resolve(state.store.whenWritten()).then(() => applier.applied),
  ];
  for (const at of await Promise.all(asked)) assert.ok(at >= 7, `asked at ${at}`);
  while (applier.applied < 8) await clock.yield();
  assert.equal(state.store.whenWritten(), undefined);
});

test("an applier stopped during a delete finishes it first, and resolves its proposal", async () => {
  const { state, applier, clock, response } = await startDeleting();
  const committed = state.backend.commit({ sync: true });
  await applier.stop();
  assert.deepEqual([applier.applied, state.backend.consistentIndex.index], [7, 7]);
  assert.equal(((await response) as DeleteRangeResult).deleted, 6);
  await committed;
  await clock.yield();
  assert.deepEqual([applier.applied, state.store.keyCount], [7, 0]);
});

test("a delete that fails between its steps stops the member, and never reaches the disk", async () => {
  const { state, clock, failures } = await startDeleting();
  const commit = assert.rejects(state.backend.commit(), { code: "closed" });
  state.lessor.detach = () => {
    throw new Error("broken");
  };
  while (failures.length === 0) await clock.yield();
  assert.match(String(failures[0]), /log entry 7 \(term 2, type deleteRange\): broken/);
  await state.backend.close();
  await commit;
});

test("revoking a lease with many keys runs in steps too, in key order", async () => {
  const { state, applier, clock } = await startApplier({ stepKeys: 2 });
  const grant = LeaseGrantRequest.create({ id: 5n, ttl: 100n });
  const leased = (key: string): Buffer => {
    const request = PutRequest.create({ key: Buffer.from(key), lease: 5n });
    return InternalRaftRequest.encode(InternalRaftRequest.create({ put: request }));
  };
  const revoke = LeaseRevokeRequest.create({ id: 5n });
  const deleted: string[] = [];
  state.store.onChanges(({ changes }) => {
    for (const { kind, key, sub } of changes) if (kind === "delete") deleted.push(`${key}${sub}`);
  });
  applier.enqueue([
    entryOf(1, InternalRaftRequest.encode(InternalRaftRequest.create({ leaseGrant: grant }))),
    ...[..."edcba"].map((key, n) => entryOf(n + 2, leased(key))),
    entryOf(7, InternalRaftRequest.encode(InternalRaftRequest.create({ leaseRevoke: revoke }))),
  ]);
  assert.deepEqual([applier.applied, state.store.keyCount, deleted], [6, 3, []]);
  while (applier.applied < 7) await clock.yield();
  assert.deepEqual([state.store.keyCount, deleted], [0, ["a0", "b1", "c2", "d3", "e4"]]);
});

test("a stopped applier applies no further entries", async () => {
  const { state, applier } = await startApplier();
  applier.stop();
  applier.enqueue([entryOf(1, put("a"))]);
  assert.equal(state.store.currentRevision, 1);
});

test("a replacement state replaces waiting entries, between two entries and before later ones", async () => {
  const { applier, state, clock, seen } = await startApplier();
  applier.enqueue([entryOf(1, put("a")), entryOf(2, put("b"))]);
  seen.length = 0;
  const replacing = applier.replaceState({ index: 4, term: 3 }, async () => {
    seen.push(`replacing at ${applier.applied}`);
    applier.enqueue([entryOf(5, put("c"))]);
    await clock.yield();
    seen.push("replaced");
  });
  applier.enqueue([entryOf(3, put("dropped")), entryOf(4, put("dropped"))]);
  await replacing;
  for (let n = 0; n < 5; n++) await clock.yield();
  assert.deepEqual(seen, ["replacing at 2", "replaced", "applied 4", "applied 5"]);
  assert.deepEqual([applier.applied, applier.appliedTerm], [5, 2]);
  assert.equal(state.store.state("dropped"), undefined);
  assert.ok(state.store.state("c") !== undefined);
  assert.equal(state.backend.consistentIndex.index, 5);
});

test("a replacement that fails, or is prevented by a stop, is reported to the caller", async () => {
  const { applier, clock, failures } = await startApplier();
  const broken = () => Promise.reject(new Error("broken"));
  await assert.rejects(applier.replaceState({ index: 4, term: 3 }, broken), /broken/);
  const never = Promise.withResolvers<void>();
  const waiting = applier.replaceState({ index: 4, term: 3 }, () => never.promise);
  applier.stop();
  await assert.rejects(waiting, { kind: "Stopped" });
  await assert.rejects(
    applier.replaceState({ index: 9, term: 3 }, async () => undefined),
    { kind: "Stopped" },
  );
  never.resolve();
  await clock.yield();
  assert.deepEqual(failures, []);
});

test("a transaction that rewrites large values keeps only a few of them in memory", async (t) => {
  const { state, applier, clock } = await startApplier({ pageCacheBytesMax: 64 << 20 });
  const { backend, store } = state;
  const keys = Array.from({ length: 30 }, (_, n) => `k${n}`);
  applier.enqueue(keys.map((key, n) => entryOf(n + 1, put(key, Buffer.alloc(1 << 20, n)))));
  await backend.commit();
  const success = keys.map((key) =>
    etcdserverpb.RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), ignoreValue: true }) }),
  );
  const txn = etcdserverpb.TxnRequest.create({ success });
  const spills = t.mock.method(backend, "spill");
  let listed: number | undefined;
  store.onChanges(({ changes }) => {
    listed = changes.length;
  });
  applier.enqueue([entryOf(31, InternalRaftRequest.encode(InternalRaftRequest.create({ txn })))]);
  while (applier.applied < 31) {
    assert.ok(backend.pendingBytes < 1.5 * entrySpillBytes, `${backend.pendingBytes} bytes`);
    await clock.yield();
  }
  assert.deepEqual([spills.mock.callCount(), listed], [3, 0]);
  assert.deepEqual(store.state("k29"), { createRevision: 31, modRevision: 32, version: 2 });
});
