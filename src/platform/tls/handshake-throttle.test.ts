import assert from "node:assert/strict";
import { test } from "node:test";
import { HandshakeThrottle } from "./handshake-throttle.ts";
import { handshakesMsPerTick, resumedPerTick } from "./limits.ts";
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
    turns.heard();
    await clock.advance(handshakesMsPerTick);
    turns.heard();
  };
  return { clock, turns, sockets, useUpTick };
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
