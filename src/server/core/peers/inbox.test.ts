import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MessageType, RaftError, type ReceivedMessage } from "../../../raft/index.ts";
import { testMessage } from "../../../raft/testing/test-message.ts";
import { unwrittenBytesMax } from "../options/limits.ts";
import { Inbox } from "./inbox.ts";

function append(bytes: number): ReceivedMessage {
  const entries = bytes === 0 ? [] : [{ term: 1, index: 1, type: 0 as const, data: zeros(bytes) }];
  return { ...empty, type: MessageType.app, entries };
}

const block = Buffer.alloc(unwrittenBytesMax + 1);
const zeros = (bytes: number): Buffer => block.subarray(0, bytes);
const empty: ReceivedMessage = testMessage({ to: 1n, from: 2n });

function startInbox() {
  const stepped: ReceivedMessage[] = [];
  const failures: unknown[] = [];
  const loop = {
    writeUnderWay: 1 as number | undefined,
    pokes: 0,
    poke: () => void loop.pokes++,
    runs: 0,
    run: () => void loop.runs++,
  };
  const raft = {
    leader: 2n,
    term: 1,
    canPropose: true,
    step: (message: ReceivedMessage) => void stepped.push(message),
  };
  const clock = new ManualClock();
  const vanished: number[] = [];
  const inbox = new Inbox({
    raft,
    loop,
    clock,
    electionTimeoutMs: 1_000,
    leaderVanished: (term) => vanished.push(term),
    leaderDeposed() {},
    failed: (error) => failures.push(error),
  });
  return { inbox, raft, loop, stepped, failures, clock, vanished };
}

test("entries that arrive while a write hangs are dropped if there are too many; other messages are not", () => {
  const { inbox, loop, stepped } = startInbox();
  inbox.receive(append(unwrittenBytesMax));
  inbox.receive(append(1));
  assert.equal(stepped.length, 2);
  inbox.receive(append(1));
  assert.equal(stepped.length, 2);
  inbox.receive(append(0));
  inbox.receive(empty);
  assert.equal(stepped.length, 4);
  loop.writeUnderWay = 2;
  inbox.receive(append(1));
  assert.equal(stepped.length, 5);
  assert.deepEqual([loop.pokes, loop.runs], [4, 1]);
});

test("a new commit index alone takes effect at once: a read that came after it must not miss the write", () => {
  const { inbox, loop } = startInbox();
  inbox.receive(append(1));
  assert.deepEqual([loop.pokes, loop.runs], [1, 0]);
  inbox.receive(append(0));
  assert.deepEqual([loop.pokes, loop.runs], [1, 1]);
});

test("while nothing is being written any number of entries is accepted: most may be known already", () => {
  const { inbox, loop, stepped } = startInbox();
  loop.writeUnderWay = undefined;
  for (let n = 0; n < 3; n++) inbox.receive(append(unwrittenBytesMax));
  assert.equal(stepped.length, 3);
});

test("a message that proves a loss stops the member, and later ones are ignored", () => {
  const { inbox, raft, failures, stepped } = startInbox();
  const error = new RaftError("corruptState", "entries were lost");
  const { step } = raft;
  raft.step = () => {
    throw error;
  };
  inbox.receive(empty);
  assert.deepEqual(failures, [error]);
  raft.step = step;
  inbox.receive(empty);
  assert.equal(stepped.length, 0);
});

test("a stopped member ignores messages", () => {
  const { inbox, stepped } = startInbox();
  inbox.stop();
  inbox.receive(empty);
  assert.equal(stepped.length, 0);
});

test("a proposal that no leader can accept waits until one can", () => {
  const { inbox, raft, stepped } = startInbox();
  raft.canPropose = false;
  const proposal = { ...append(1), type: MessageType.prop };
  inbox.receive(proposal);
  inbox.receive(empty);
  inbox.retryHeld();
  assert.deepEqual(stepped, [empty]);
  raft.canPropose = true;
  inbox.retryHeld();
  inbox.retryHeld();
  assert.deepEqual(stepped, [empty, proposal]);
});

test("a leader has vanished if it was silent before it was replaced, not after a transfer or a pause", async () => {
  const { inbox, raft, clock, vanished } = startInbox();
  const hear = async (afterMs: number, state: { leader: bigint; term: number }) => {
    await clock.advance(afterMs);
    Object.assign(raft, state);
    inbox.receive({ ...empty, from: state.leader === 1n ? 2n : state.leader });
  };
  await hear(5_000, { leader: 2n, term: 1 });
  await hear(5_000, { leader: 2n, term: 1 });
  await hear(120, { leader: 3n, term: 2 });
  assert.deepEqual(vanished, []);
  await hear(1_000, { leader: 1n, term: 3 });
  await hear(1_000, { leader: 1n, term: 3 });
  assert.deepEqual(vanished, [2]);
});
