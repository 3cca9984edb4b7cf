import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { emptyConfState, type Message, MessageType, type Role } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import type { Backend, FilesSink } from "../../../store/backend/index.ts";
import { encodePut } from "../../../store/backend/testing/history-records.ts";
import { createMemoryDisk } from "../../../store/backend/testing/memory-backend.ts";
import { loadV2Store } from "../../../store/v2store/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { SnapshotBody, StoreKind } from "../../peer/index.ts";
import { bytesOf } from "../testing/random-state.ts";
import { logHeldAfterSnapshotMs, outgoingSnapshotsMax } from "./limits.ts";
import { readFileStream } from "./read-file-stream.ts";
import { SnapshotSender } from "./snapshot-sender.ts";

const follower = 2n;
const confState = { ...emptyConfState, voters: [1n, follower], learners: [3n] };

async function makeWorld({ v2Cluster }: { readonly v2Cluster?: string } = {}) {
  const clock = new ManualClock();
  const backend: Backend = await createMemoryDisk().open({ segmentBytes: 10_000 });
  backend.put("lease", Buffer.from("a lease"), Buffer.from("1"));
  backend.setConsistentIndex({ index: 40, term: 6 });
  const sent: { message: Message; body: SnapshotBody }[] = [];
  const failed: bigint[] = [];
  const storeKinds = new Map<bigint, StoreKind>();
  const raft = { role: "leader" as Role, term: 6, confState: () => confState };
  const deps = { applied: 40, backend };
  const sender = new SnapshotSender({
    raft,
    state: deps,
    applied: () => deps.applied,
    v2State: () => Buffer.from("v2"),
    v2Cluster: ({ isAppliance }) => (isAppliance ? v2Cluster : undefined),
    findStoreKind: (id) => storeKinds.get(id) ?? "upstream",
    send: (message, body) => void sent.push({ message, body }),
    failed: (to) => void failed.push(to),
    clock,
    logger: silentLogger,
  });
  const settled = async (): Promise<void> => {
    for (let n = 0; n < 30; n++) await clock.yield();
  };
  return { clock, raft, deps, storeKinds, sender, sent, failed, settled };
}

const asked = (to = follower): Message => ({
  type: MessageType.snap,
  to,
  from: 1n,
  term: 6,
  logTerm: 0,
  index: 0,
  entries: [],
  commit: 0,
  snapshot: { data: Buffer.alloc(0), metadata: { index: 7, term: 2, confState: emptyConfState } },
  reject: false,
  rejectHint: 0,
  context: undefined,
});

/** Copies the data: the receiver frees its buffers. */
async function* received({ chunks }: SnapshotBody): AsyncGenerator<Buffer> {
  for await (const chunk of chunks()) yield Buffer.from(chunk);
}

function sinkOf(names: string[]): FilesSink {
  return {
    begin: async (name) => void names.push(name),
    write: async () => undefined,
    end: async () => undefined,
    keepOnly: async () => undefined,
  };
}

test("the current state is sent, with its own index", async () => {
  const { sender, sent, failed, settled } = await makeWorld();
  sender.send(asked());
  await settled();
  assert.deepEqual(failed, []);
  const { message, body } = sent[0]!;
  assert.deepEqual(message.snapshot, { data: Buffer.from("v2"), metadata: { index: 40, term: 6, confState } });
  assert.equal((await bytesOf(body.chunks())).length, body.sizeBytes);
  body.close();
});

test("a member that supports files gets those of the database, others get a bbolt file", async () => {
  const { sender, sent, failed, settled, storeKinds } = await makeWorld();
  storeKinds.set(follower, "same-format");
  sender.send(asked());
  await settled();
  sender.send(asked(3n));
  await settled();
  assert.deepEqual(failed, []);
  assert.deepEqual(
    sent.map(({ message, body }) => [message.to, message.snapshot?.metadata.index, body.format]),
    [
      [follower, 40, "files"],
      [3n, 40, "bolt"],
    ],
  );
  const [files] = sent;
  const names: string[] = [];
  const read = await readFileStream(received(files!.body), sinkOf(names));
  assert.deepEqual(read.snapshot, files!.message.snapshot);
  assert.ok(names.includes("CURRENT"));
});

test("an appliance of another data format gets a bbolt file, with the v2 store that upstream does not get", async () => {
  const { sender, sent, settled, storeKinds, deps } = await makeWorld({ v2Cluster: "{}" });
  const v2 = await loadV2Store({ backend: deps.backend, nowNs: () => 0n });
  Array.from(v2.apply(etcdserverpb.Request.create({ method: "PUT", path: "/1/key", val: "a v2 value" }), "3.7.0"));
  storeKinds.set(follower, "other-format");
  for (const to of [follower, 3n]) {
    sender.send(asked(to));
    await settled();
  }
  assert.deepEqual(
    sent.map(({ message, body }) => [message.to, body.format, `${message.snapshot!.data}`.includes("a v2 value")]),
    [
      [follower, "bolt", true],
      [3n, "bolt", false],
    ],
  );
});

test("a snapshot of files is taken after the segments that were sent ahead", async () => {
  const { sender, sent, settled, storeKinds, deps } = await makeWorld();
  const { backend } = deps;
  storeKinds.set(follower, "same-format");
  for (let n = 0; n < 20; n++) {
    backend.history.appendBlocks(encodePut(n + 2, Buffer.alloc(200_000, n)));
    await backend.commit();
  }
  sender.send(asked());
  await settled();
  const { message, body } = sent[0]!;
  const names: string[] = [];
  const sink = sinkOf(names);
  const begin = async (name: string): Promise<void> => {
    if (names.length === 0) {
      backend.put("lease", Buffer.from("another"), Buffer.from("2"));
      backend.setConsistentIndex({ index: 41, term: 6 });
      deps.applied = 41;
    }
    return sink.begin(name);
  };
  const read = await readFileStream(received(body), { ...sink, begin });
  assert.equal(message.snapshot?.metadata.index, 40);
  assert.equal(read.snapshot.metadata.index, 41);
  assert.deepEqual(read.snapshot.metadata.confState, confState);
  const segment = names[0]!;
  assert.ok(segment.endsWith(".seg") && names.indexOf(segment) === names.lastIndexOf(segment));
  body.close();
});

test("a leader deposed before the checkpoint stops sending files", async () => {
  const { sender, sent, settled, storeKinds, raft, deps } = await makeWorld();
  storeKinds.set(follower, "same-format");
  sender.send(asked());
  sender.send(asked());
  await settled();
  raft.term = 7;
  const read = (n: number) => readFileStream(received(sent[n]!.body), sinkOf([]));
  await assert.rejects(read(0), /no longer the leader/);
  raft.term = 6;
  deps.applied = 41;
  await assert.rejects(read(1), /is still replaying its own log/);
  for (const { body } of sent) body.close();
});

test("the log is not compacted while a snapshot is sent, and for a while after", async () => {
  const { clock, sender, sent, settled } = await makeWorld();
  assert.equal(sender.holdsLog, false);
  sender.send(asked());
  assert.equal(sender.holdsLog, true);
  await settled();
  await clock.advance(10 * logHeldAfterSnapshotMs);
  assert.equal(sender.holdsLog, true);
  sent[0]!.body.close();
  sent[0]!.body.close();
  await clock.advance(logHeldAfterSnapshotMs - 1);
  assert.equal(sender.holdsLog, true);
  await clock.advance(1);
  assert.equal(sender.holdsLog, false);
});

test("the number of concurrent snapshots is limited, and another one is reported as failed at once", async () => {
  const { sender, sent, failed, settled } = await makeWorld();
  for (let n = 0; n < outgoingSnapshotsMax; n++) sender.send(asked());
  assert.deepEqual(failed, []);
  sender.send(asked(3n));
  assert.deepEqual(failed, [3n]);
  await settled();
  sent[0]!.body.close();
  sender.send(asked(3n));
  await settled();
  assert.equal(sent.length, outgoingSnapshotsMax + 1);
});

test("a member that is not in the applied configuration yet gets nothing", async () => {
  const { sender, sent, failed, settled } = await makeWorld();
  sender.send(asked(9n));
  await settled();
  assert.deepEqual([sent.length, failed], [0, [9n]]);
});

test("a leader that is still replaying its log, or was deposed, sends nothing", async () => {
  const { sender, sent, failed, settled, deps, raft } = await makeWorld();
  deps.applied = 39;
  sender.send(asked());
  await settled();
  deps.applied = 40;
  sender.send(asked());
  raft.term = 7;
  await settled();
  raft.term = 6;
  sender.send(asked());
  raft.role = "follower";
  await settled();
  assert.deepEqual([sent.length, failed], [0, [follower, follower, follower]]);
});

test("a store that cannot be read is reported, and a sender that has stopped reports nothing more", async () => {
  const { sender, sent, failed, settled, deps } = await makeWorld();
  await deps.backend.close();
  sender.send(asked());
  await settled();
  assert.deepEqual([sent.length, failed], [0, [follower]]);
  sender.send(asked());
  sender.stop();
  await settled();
  assert.deepEqual(failed, [follower]);
  assert.equal(sender.holdsLog, false);
});
