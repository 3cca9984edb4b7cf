import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import type { Turns } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { InputPacer } from "./input-pacer.ts";

test("a slow turn makes a connection heavy, but an essential one only if it has much more input", () => {
  const weightAfterSlowTurn = (isEssential: boolean, leftBytes: number): string | undefined => {
    let [nowMs, admitted] = [0, 0];
    const weights: string[] = [];
    const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs });
    const turns = {
      admits: () => admitted++ === 0,
      spend() {},
      wait: (_: unknown, weight: string) => weights.push(weight),
    };
    const readFrames = (): number => {
      nowMs += 50;
      return 10;
    };
    const input = { isOver: false, isCongested: false, isEssential, readFrames };
    const options = { socket: new PassThrough(), clock, turns: turns as unknown as Turns, turnFrames: 250 };
    const pacer = new InputPacer(input, options);
    pacer.push(Buffer.alloc(10 + leftBytes));
    pacer.push(Buffer.alloc(10));
    return weights[0];
  };
  assert.equal(weightAfterSlowTurn(false, 0), "heavy");
  assert.equal(weightAfterSlowTurn(true, 0), "essential");
  assert.equal(weightAfterSlowTurn(true, 500), "essential");
  assert.equal(weightAfterSlowTurn(true, 5_000), "heavy");
});

test("waiting for a CPU does not shorten the turns of a connection that is behind", () => {
  let frames = 0;
  const waiting: (() => void)[] = [];
  // The thread gets a tenth of a CPU.
  const clock = Object.assign(new ManualClock(), { monotonicMs: () => frames, cpuMs: () => frames / 10 });
  const turns = { admits: () => true, spend() {}, wait: (work: () => void) => waiting.push(work) };
  const readFrames = (): number => {
    do frames++;
    while (pacer.countFrame(1));
    return 1;
  };
  const input = { isOver: false, isCongested: false, isEssential: false, readFrames };
  const options = { socket: new PassThrough(), clock, turns: turns as unknown as Turns, turnFrames: 250 };
  const pacer = new InputPacer(input, options);
  pacer.push(Buffer.alloc(10));
  assert.equal(frames, 4);
  waiting[0]!();
  assert.equal(frames, 4 + 20);
});
