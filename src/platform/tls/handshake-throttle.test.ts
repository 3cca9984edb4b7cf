import assert from "node:assert/strict";
import { test } from "node:test";
import { HandshakeThrottle } from "./handshake-throttle.ts";
import { handshakesMsPerTick, readAtOnceMax, resumedPerTick, rotatedAtOnce, rotationMs } from "./limits.ts";
import { HeldClock } from "./testing/held-clock.ts";

class FakeSocket {
  isRead = true;
  readonly ssl = {
    onhandshakestart(): void {},
    readStart: (): void => {
      this.isRead = true;
    },
    readStop: (): void => {
      this.isRead = false;
    },
  };
}

function setUp(count: number) {
  const clock = new HeldClock();
  const turns = new HandshakeThrottle(clock);
  const sockets = Array.from({ length: count }, () => new FakeSocket());
  for (const socket of sockets) turns.watch(socket);
  const useUpTick = async (): Promise<void> => {
    const other = new FakeSocket();
    turns.heard(other);
    await clock.advance(handshakesMsPerTick);
    turns.heard(other);
  };
  const reading = () => sockets.filter(({ isRead }) => isRead);
  /** Runs the given number of rotations, and returns the sockets that were read. */
  const rotate = async (times: number): Promise<Set<FakeSocket>> => {
    const read = new Set<FakeSocket>();
    for (let n = 0; n < times; n++) {
      await clock.advance(rotationMs);
      while (clock.isTickDue) await clock.nextTick();
      assert.equal(reading().length, readAtOnceMax);
      for (const socket of reading()) read.add(socket);
    }
    return read;
  };
  return { clock, turns, sockets, useUpTick, reading, rotate };
}

test("when the time of a tick is used up, all handshakes pause, and a few resume in each later tick", async () => {
  const { clock, sockets, useUpTick } = setUp(3 * resumedPerTick);
  await useUpTick();
  for (let ticks = 0; ticks <= 3; ticks++) {
    if (ticks > 0) await clock.nextTick();
    assert.deepEqual(
      sockets.map(({ isRead }) => isRead),
      sockets.map((_, n) => n < ticks * resumedPerTick),
    );
  }
});

test("the pauses of a socket add up, including the current one", async () => {
  const { clock, turns, sockets, useUpTick } = setUp(1);
  const pausedMs = () => turns.pausedMs(sockets[0]!, clock.monotonicMs());
  for (const totalMs of [100, 200]) {
    await useUpTick();
    await clock.advance(100);
    assert.equal(pausedMs(), totalMs);
    await clock.nextTick();
    await clock.advance(1_000);
    assert.equal(pausedMs(), totalMs);
  }
});

test("a handshake that finishes while it is paused resumes, and is not paused again", async () => {
  const { clock, turns, sockets, useUpTick } = setUp(1);
  await useUpTick();
  turns.forget(sockets[0]!);
  await clock.nextTick();
  await useUpTick();
  assert.equal(sockets[0]!.isRead, true);
});

test("a tick pauses a limited number of sockets, however many handshakes are unfinished", async () => {
  const { clock, sockets, useUpTick, reading } = setUp(3 * readAtOnceMax);
  assert.deepEqual(reading(), sockets.slice(-readAtOnceMax));
  await useUpTick();
  assert.deepEqual(reading(), []);
  while (clock.isTickDue) await clock.nextTick();
  assert.deepEqual(reading(), sockets.slice(0, readAtOnceMax));
});

test("silent clients keep no socket from being read, and the rotation ends when they leave", async () => {
  const { clock, turns, sockets, reading, rotate } = setUp(3 * readAtOnceMax);
  assert.equal((await rotate(sockets.length / rotatedAtOnce)).size, sockets.length);
  for (const socket of sockets) turns.forget(socket);
  await clock.advance(rotationMs);
  while (clock.isTickDue) await clock.nextTick();
  assert.equal(reading().length, sockets.length);
  assert.equal(clock.pendingTimers, 0);
});

test("the rotation extends the timeout only by the pauses that preceded a message", async () => {
  const { clock, turns, sockets, rotate } = setUp(2 * readAtOnceMax);
  const [silent, slow] = sockets;
  const rotationsPerPause = readAtOnceMax / rotatedAtOnce;
  await clock.advance(rotationMs);
  await clock.advance(5_000);
  await clock.nextTick();
  slow!.ssl.onhandshakestart();
  while (clock.isTickDue) await clock.nextTick();
  // Both sockets are paused and resumed twice more, and their next pause has just begun.
  await rotate(5 * rotationsPerPause);
  assert.deepEqual(
    [silent!, slow!].map((socket) => turns.pausedMs(socket, clock.monotonicMs())),
    [0, rotationMs + 5_000],
  );
});
