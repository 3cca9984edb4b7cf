import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { buildSync } from "esbuild";
import { GarbageLimiter, pollWhileAwake, SlackTrimmer, v8Heap } from "./garbage-limiter.ts";

const mib = 2 ** 20;

/** With a limit of 128 MiB. Young garbage is freed by any collection, old garbage by a major one. */
function simulate() {
  const heap = { live: 20 * mib, young: 0, old: 0, collections: [] as string[], trims: 0 };
  const usedBytes = () => heap.live + heap.young + heap.old;
  const collect = (type: string) => {
    heap.collections.push(type);
    heap.young = 0;
    if (type === "major") heap.old = 0;
  };
  return { heap, limiter: new GarbageLimiter({ usedBytes, collect, trim: () => heap.trims++ }, 128 * mib) };
}

test("a major collection follows only if minor ones do not free enough", () => {
  const { heap, limiter } = simulate();
  heap.young = 50 * mib;
  limiter.poll();
  assert.deepEqual(heap.collections, ["minor"]);
  heap.old = 9 * mib;
  limiter.poll();
  assert.deepEqual(heap.collections, ["minor", "minor", "major"]);
});

test("memory that stays in use is not collected again and again, and is polled less often", () => {
  const { heap, limiter } = simulate();
  heap.live += 50 * mib;
  const delays = Array.from({ length: 7 }, () => limiter.poll());
  assert.deepEqual(delays, [1, 2, 4, 8, 16, 20, 20]);
  assert.deepEqual(heap.collections, ["minor", "major"]);
});

test("after memory was freed, growth counts from the lower level", () => {
  const { heap, limiter } = simulate();
  heap.live = mib;
  limiter.poll();
  heap.old = 9 * mib;
  limiter.poll();
  assert.equal(heap.old, 0);
});

test("memory that V8 has freed by itself is returned to the kernel, once", () => {
  const { heap, limiter } = simulate();
  limiter.poll();
  heap.live = mib;
  limiter.poll();
  limiter.poll();
  assert.deepEqual([heap.collections, heap.trims], [[], 1]);
});

test("with ample memory, only pages that stay free are trimmed, and native memory only once", () => {
  const state = { free: 0, native: 10 * mib, trims: 0 };
  const trimmer = new SlackTrimmer({
    slackBytes: () => state.free + state.native,
    trim: () => Object.assign(state, { free: 0, trims: state.trims + 1 }),
  });
  const countTrims = (change: Partial<typeof state>, polls: number): number => {
    Object.assign(state, change, { trims: 0 });
    for (let n = 0; n < polls; n++) trimmer.poll();
    return state.trims;
  };
  for (const free of [64 * mib, 0, 64 * mib, 0]) assert.equal(countTrims({ free }, 5), 0);
  assert.equal(countTrims({ free: 256 * mib }, 6), 1);
  assert.equal(countTrims({ native: 200 * mib }, 60), 1);
  assert.equal(countTrims({ native: 10 * mib }, 60), 0);
  assert.equal(countTrims({ free: 40 * mib }, 60), 1);
});

test("V8 frees buffers that were used for a while before they take a quarter of the limit", () => {
  const heap = v8Heap();
  const limiter = new GarbageLimiter(heap, 128 * mib);
  const before = heap.usedBytes();
  const recent: Buffer[] = [];
  for (let n = 0; n < 100; n++) {
    recent[n % 10] = Buffer.allocUnsafeSlow(mib);
    limiter.poll();
    assert.ok(heap.usedBytes() - before < 32 * mib, `after ${n} MiB`);
  }
});

test("a poll waits for another event in an idle process, and for a timer in a busy one", (t) => {
  const state = { nowMs: 0, polls: 0, delayMs: 20, waitsFor: "", resume() {} };
  const wait = (waitsFor: string, resume: () => void) => ({ unref: () => Object.assign(state, { waitsFor, resume }) });
  type Callback = (argument: unknown) => void;
  t.mock.method(performance, "now", () => state.nowMs);
  t.mock.method(globalThis, "setImmediate", (run: Callback, value: unknown) => wait("event", () => run(value)));
  t.mock.method(globalThis, "setTimeout", (run: Callback, ms: number, value: unknown) =>
    wait(`${ms} ms`, () => run(value)),
  );
  const wakeAfter = (ms: number) => {
    state.nowMs += ms;
    state.resume();
    return [state.polls, state.waitsFor];
  };
  pollWhileAwake(() => ++state.polls && state.delayMs);
  assert.deepEqual(wakeAfter(100), [2, "event"]);
  for (let n = 0; n < 7; n++) assert.deepEqual(wakeAfter(1), [2, "event"]);
  assert.deepEqual(wakeAfter(1), [2, "12 ms"]);
  state.delayMs = 1;
  assert.deepEqual(wakeAfter(12), [3, "1 ms"]);
  t.mock.restoreAll();
});

test("freeing a buffer discards no optimized code once the server has started", () => {
  // The code is bundled, because Node frees buffers itself when it strips types.
  const entryPoints = [`${import.meta.dirname}/garbage-limiter.ts`];
  const { outputFiles } = buildSync({ entryPoints, bundle: true, platform: "node", format: "esm", write: false });
  const staysOptimized = (start: string) => {
    const script = `
      ${outputFiles[0]!.text}
      ${start};
      {
        const [read, bytes] = [(from) => from[0], Buffer.alloc(128)];
        %PrepareFunctionForOptimization(read);
        read(bytes);
        %OptimizeFunctionOnNextCall(read);
        read(bytes);
        Buffer.alloc(128).subarray(1).buffer.transfer(0);
        process.stdout.write(String(%ActiveTierIsTurbofan(read)));
      }`;
    return String(execFileSync(process.execPath, ["--allow-natives-syntax", "--input-type=module"], { input: script }));
  };
  assert.deepEqual([staysOptimized(""), staysOptimized("limitGarbage()")], ["false", "true"]);
});
