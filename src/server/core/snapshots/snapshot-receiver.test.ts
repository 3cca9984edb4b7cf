import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import {
  emptyConfState,
  type HistoryVerdict,
  MessageType,
  type ReceivedMessage,
  type Snapshot,
} from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import { encodeV2State } from "../../../store/membership/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { planStoreImage } from "../../../store/snapshot/index.ts";
import { hasV2Keys } from "../../../store/v2store/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ReceivedSnapshotBody } from "../../peer/index.ts";
import { type LoadedState, loadState } from "../state-machine/load-state.ts";
import {
  bytesOf,
  confState,
  contentOf,
  fillRandomly,
  inPieces,
  memberIds,
  openLive,
  stateOptions,
  storeFilesOn,
} from "../testing/random-state.ts";
import { sentFiles } from "../testing/sent-files.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";

const clock = new EagerClock();
const ownId = memberIds[0]!;
const index = 300;

async function leadersSnapshot(): Promise<{
  message: ReceivedMessage;
  body: Buffer;
  files: Buffer;
  withMoment(metadata: object): Promise<Buffer>;
  content: object;
}> {
  const found = await openLive();
  await fillRandomly(found, new SeededRandom(4), { requests: index });
  const bolt = await planStoreImage({ snapshot: await found.live.backend.snapshot(), confState, clock });
  const body = await bytesOf(bolt.chunks());
  bolt.close();
  await found.live.store.runCompaction();
  const checkpoint = await found.live.backend.checkpoint();
  const data = encodeV2State(found.loaded.membership);
  const snapshot = { data, metadata: { index, term: 3, confState } };
  const files = await sentFiles({ snapshot, files: checkpoint });
  const withMoment = (metadata: object) =>
    sentFiles({ snapshot: { data, metadata: { ...snapshot.metadata, ...metadata } }, files: checkpoint });
  const message: ReceivedMessage = {
    type: MessageType.snap,
    to: ownId,
    from: memberIds[1]!,
    term: 3,
    logTerm: 0,
    index: 0,
    entries: [],
    commit: 0,
    snapshot,
    reject: false,
    rejectHint: 0,
    context: undefined,
  };
  return { message, body, files, withMoment, content: await contentOf(found.loaded) };
}

const asFiles = (chunks: AsyncIterable<Buffer>) => ({ format: "files" as const, chunks });
const asBolt = (chunks: AsyncIterable<Buffer>) => ({ format: "bolt" as const, chunks });

/** A receiver with a raft node that accepts snapshots by default. */
async function makeWorld({ takes = true }: { takes?: boolean } = {}) {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/snap");
  const storeFiles = storeFilesOn(disk);
  const found = await openLive();
  await fillRandomly(found, new SeededRandom(8), { requests: 20 });
  const evidence = { verdict: "included" as HistoryVerdict, hasWrites: false, hasRoom: true };
  const raft = { appliedIndex: 20, committedIndex: 20, firstIndex: 1, judgeSnapshot: () => evidence.verdict };
  const delivered: ReceivedMessage[] = [];
  const steps: string[] = [];
  const receiver = new SnapshotReceiver({
    ownId,
    raft,
    deliver: (message) => {
      delivered.push(message);
      if (takes) raft.firstIndex = message.snapshot!.metadata.index + 1;
    },
    wal: { saveSnapshot: async ({ index: at }) => void steps.push(`mark ${at}`) },
    snapshotFiles: { save: async ({ metadata }) => void steps.push(`file ${metadata.index}`) },
    storeFiles,
    applier: {
      replaceState: async (at, replace) => {
        await replace();
        steps.push(`applied ${at.index}`);
      },
    },
    backend: () => found.live.backend,
    hasLatestWrites: async () => evidence.hasWrites,
    async keepBackend() {
      if (!evidence.hasRoom) throw new Error("no room");
      steps.push(`kept after ${delivered.length} messages`);
      return "/kept";
    },
    load: (backend) => loadState(backend, stateOptions),
    replace: (loaded: LoadedState) => {
      steps.push("replaced");
      found.live.replace(loaded);
    },
    secondGone: () => void steps.push("alone"),
    metrics: found.live.metrics,
    clock,
    logger: silentLogger,
  });
  const names = async () => (await disk.readDirectory("/snap")).map(({ name }) => name);
  return { disk, found, raft, evidence, receiver, delivered, steps, names };
}

type LeadersSnapshot = Awaited<ReturnType<typeof leadersSnapshot>>;

const taken = (message: ReceivedMessage): Snapshot => message.snapshot as Snapshot;

const carriers: readonly {
  readonly title: string;
  bodyOf(sent: LeadersSnapshot): ReceivedSnapshotBody;
}[] = [
  {
    title: "a snapshot accepted by the core is saved, and then replaces the state",
    bodyOf: ({ body }: LeadersSnapshot) => asBolt(inPieces(body, 30_000)),
  },
  {
    title: "files of a leader's database replace the state in the same way",
    bodyOf: ({ files }: LeadersSnapshot) => asFiles(inPieces(files, 30_000)),
  },
];

test("a snapshot without v2 data leaves the v2 keys, and is saved with the members", async () => {
  const { message, body } = await leadersSnapshot();
  const { receiver, found, delivered } = await makeWorld();
  const put = etcdserverpb.Request.create({ method: "PUT", path: "/1/key", val: "value" });
  found.loaded.v2.applyAtOnce(put, undefined);
  await found.live.backend.commit();
  const snapshot = { ...taken(message), data: Buffer.alloc(0) };
  await receiver.receive({ ...message, snapshot }, asBolt(inPieces(body, 30_000)));
  assert.deepEqual(delivered, [message]);
  await receiver.restore(snapshot);
  assert.ok(await hasV2Keys(found.live.backend));
});

for (const { title, bodyOf } of carriers) {
  test(title, async () => {
    const sent = await leadersSnapshot();
    const { message, content } = sent;
    const { receiver, found, steps, names, delivered } = await makeWorld();
    const before = await contentOf(found.loaded);
    await receiver.receive(message, bodyOf(sent));
    assert.deepEqual(delivered, [message]);
    assert.deepEqual(await names(), []);
    assert.deepEqual(await contentOf(found.loaded), before, "the running state is as it was");
    await receiver.save(taken(message));
    await receiver.restore(taken(message));
    assert.deepEqual(steps, ["file 300", "mark 300", "replaced", "alone", "applied 300"]);
    const { membership, v2 } = await loadState(found.live.backend, stateOptions);
    assert.deepEqual(await contentOf({ ...found.live, membership, v2 }), content);
    assert.deepEqual(await names(), []);
    await receiver.stop();
  });
}

test("for files, the snapshot in the stream takes precedence over the one announced", async () => {
  const { message, files } = await leadersSnapshot();
  const { receiver, delivered } = await makeWorld();
  const metadata = { ...message.snapshot!.metadata, index: index - 100 };
  const announced = { ...message, snapshot: { ...message.snapshot!, metadata } };
  await receiver.receive(announced, asFiles(inPieces(files, 30_000)));
  assert.deepEqual(delivered, [message]);
  await receiver.stop();
});

test("files that are damaged, foreign or of another index are rejected before the raft node is involved", async () => {
  const { message, files, withMoment } = await leadersSnapshot();
  const garbled = Buffer.from(files);
  garbled[Math.floor(files.length / 2)]! ^= 1;
  const foreign = { ...emptyConfState, voters: [77n] };
  const cases: readonly [string, ReceivedMessage, Buffer, RegExp][] = [
    ["cut", message, files.subarray(0, files.length / 2), /is truncated/],
    ["garbled", message, garbled, /checksum mismatch in ./],
    ["empty", message, Buffer.alloc(0), /is truncated/],
    ["of bbolt", message, Buffer.alloc(10_000, 3), /the manifest has 50529027 bytes/],
    ["older", message, await withMoment({ index: 299 }), /at index 300 of term 3, the snapshot at 299/],
    ["of another term", message, await withMoment({ term: 4 }), /the snapshot at 300 of 4/],
    ["foreign", message, await withMoment({ confState: foreign }), /not in its configuration/],
  ];
  for (const [what, sent, bytes, reason] of cases) {
    const { receiver, found, delivered } = await makeWorld();
    const before = await contentOf(found.loaded);
    await assert.rejects(receiver.receive(sent, asFiles(inPieces(bytes, 30_000))), reason, what);
    assert.deepEqual(delivered, [], what);
    assert.equal(await found.live.backend.completeSuccessor(), undefined, what);
    assert.deepEqual(await contentOf(found.loaded), before, what);
    await receiver.receive(message, asFiles(inPieces(files, 30_000)));
  }
});

test("a snapshot that the raft node does not accept leaves nothing behind", async () => {
  const { message, body } = await leadersSnapshot();
  const { receiver, found, names, delivered } = await makeWorld({ takes: false });
  const before = await contentOf(found.loaded);
  for (let n = 0; n < 2; n++) await receiver.receive(message, asBolt(inPieces(body, 30_000)));
  assert.equal(delivered.length, 2);
  assert.deepEqual(await names(), []);
  assert.deepEqual(await contentOf(found.loaded), before);
});

test("an outdated snapshot is only reported to the raft node, and its body is not read", async () => {
  const { message } = await leadersSnapshot();
  const { receiver, raft, delivered } = await makeWorld({ takes: false });
  raft.committedIndex = index;
  await receiver.receive(
    message,
    asBolt(
      (async function* (): AsyncGenerator<Buffer> {
        yield Promise.reject(new Error("it is read"));
      })(),
    ),
  );
  assert.deepEqual(delivered, [message]);
});

test("a truncated, damaged or foreign snapshot, or one of another index, is rejected before the raft node is involved", async () => {
  const { message, body } = await leadersSnapshot();
  const foreign = { ...emptyConfState, voters: [77n] };
  const other = (metadata: object): ReceivedMessage => ({
    ...message,
    snapshot: { ...message.snapshot!, metadata: { ...message.snapshot!.metadata, ...metadata } },
  });
  const zeroed = Buffer.from(body);
  zeroed.fill(0, 40_960, 49_152);
  const cases: readonly [string, ReceivedMessage, Buffer, RegExp][] = [
    ["cut", message, body.subarray(0, body.length / 2), /bbolt/],
    ["garbled", message, zeroed, /bbolt|pair/],
    ["empty", message, Buffer.alloc(0), /bbolt/],
    ["foreign", other({ confState: foreign }), body, /not in its configuration/],
    ["older than its store", other({ index: index - 1 }), body, /is at index 300/],
    ["none", { ...message, snapshot: undefined }, body, /has no snapshot/],
  ];
  for (const [what, sent, bytes, reason] of cases) {
    const { receiver, found, names, delivered } = await makeWorld();
    const before = await contentOf(found.loaded);
    await assert.rejects(receiver.receive(sent, asBolt(inPieces(bytes, 30_000))), reason, what);
    assert.deepEqual(delivered, [], what);
    assert.deepEqual(await names(), [], what);
    assert.deepEqual(await contentOf(found.loaded), before, what);
    await receiver.receive(message, asBolt(inPieces(body, 30_000)));
  }
});

test("one snapshot is accepted at a time, and none when the member stops", async () => {
  const { message, body } = await leadersSnapshot();
  const { receiver, found, names } = await makeWorld();
  const first = receiver.receive(message, asBolt(inPieces(body, 30_000)));
  const refused = { code: "snapshot-refused" };
  await assert.rejects(receiver.receive(message, asBolt(inPieces(body, 30_000))), refused);
  await first;
  await assert.rejects(receiver.receive(message, asBolt(inPieces(body, 30_000))), refused);
  await receiver.stop();
  await assert.rejects(receiver.receive(message, asBolt(inPieces(body, 30_000))), refused);
  assert.deepEqual(await names(), []);
  const left = await found.live.backend.completeSuccessor();
  assert.deepEqual(left?.backend.consistentIndex, { index, term: 3 }, "the next start may need it");
});

test("a member that stops while it receives a snapshot discards it", async () => {
  const { message, body } = await leadersSnapshot();
  const { receiver, names, delivered } = await makeWorld();
  const receiving = receiver.receive(message, asBolt(inPieces(body, 1_000)));
  const refused = assert.rejects(receiving, /the member is stopping/);
  await receiver.stop();
  await refused;
  assert.deepEqual(delivered, []);
  assert.deepEqual(await names(), []);
});

test("a member that stops during the switch to a received state ends up with an open backend", async () => {
  const { message, body } = await leadersSnapshot();
  const { receiver, found, steps } = await makeWorld();
  await receiver.receive(message, asBolt(inPieces(body, 30_000)));
  const restoring = receiver.restore(taken(message));
  await receiver.stop();
  await receiver.settled();
  assert.ok(steps.includes("replaced"));
  await found.live.backend.commit({ sync: true });
  await restoring;
});

test("the backend is kept first, unless the terms or the writes show that the leader has its entries", async () => {
  const { message, files } = await leadersSnapshot();
  const cases = [
    ["included", false, []],
    ["unknown", true, []],
    ["unknown", false, ["kept after 0 messages"]],
    ["doubtful", true, ["kept after 0 messages"]],
  ] as const;
  for (const [verdict, hasWrites, expected] of cases) {
    const { evidence, receiver, steps, delivered } = await makeWorld();
    Object.assign(evidence, { verdict, hasWrites });
    await receiver.receive(message, asFiles(inPieces(files, 30_000)));
    assert.deepEqual([steps, delivered.length], [expected, 1], verdict);
  }
});

test("a snapshot is rejected while a complete copy of the backend cannot be kept", async () => {
  const { message, files } = await leadersSnapshot();
  const { evidence, raft, receiver, delivered } = await makeWorld();
  const receive = () => receiver.receive(message, asFiles(inPieces(files, 30_000)));
  Object.assign(evidence, { verdict: "unknown", hasRoom: false });
  await assert.rejects(receive(), /no room/);
  [evidence.hasRoom, raft.appliedIndex] = [true, 19];
  await assert.rejects(receive(), /applying its own log/);
  assert.equal(delivered.length, 0);
  raft.appliedIndex = 20;
  await receive();
  assert.equal(delivered.length, 1);
});
