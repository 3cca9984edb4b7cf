import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { runQueue } from "./queue.ts";

/** Runs files of these weights on two cores. Each runs until the test ends it. */
function start(weights: Record<string, number>) {
  const running = new Map();
  let onSample: (busyCores: number) => void;
  const done = runQueue(
    Object.entries(weights).map(([file, cores]) => ({ file, cores })),
    (file, worker) => new Promise((resolve, reject) => running.set(file, { worker, resolve, reject })),
    {
      cores: 2,
      watchLoad(listener) {
        onSample = listener;
        return { [Symbol.dispose]() {} };
      },
    },
  );
  const list = () => [...running].map(([file, { worker }]) => `${file}${worker}`).join(" ");
  return {
    done,
    running,
    list,
    sample(busyCores: number) {
      onSample(busyCores);
      return list();
    },
    async end(file: string) {
      running.get(file).resolve();
      running.delete(file);
      await settle();
      return list();
    },
  };
}

test("files start in their order as far as their weights fit, each on a free worker", async () => {
  const queue = start({ a: 1, b: 1, c: 0.5, d: 0.5, e: 0.5 });
  assert.equal(queue.list(), "a0 b1");
  assert.equal(await queue.end("a"), "b1 c0 d2");
  assert.equal(await queue.end("d"), "b1 c0 e2");
  for (const file of "bce") await queue.end(file);
  await queue.done;
});

test("unused CPU time starts one more file at a time, up to twice the weight, and a busy machine none", async () => {
  const queue = start({ a: 1, b: 1, c: 1, d: 1, e: 1 });
  assert.equal(queue.sample(1.8), "a0 b1");
  assert.equal(queue.sample(0), "a0 b1 c2");
  assert.equal(queue.sample(0), "a0 b1 c2 d3");
  assert.equal(queue.sample(0), "a0 b1 c2 d3");
  assert.equal(await queue.end("a"), "b1 c2 d3");
});

test("a file that needs the machine runs alone, however idle that is", async () => {
  const queue = start({ a: 0.5, b: Infinity, c: 0.5 });
  assert.equal(queue.sample(0), "a0");
  assert.equal(await queue.end("a"), "b0");
  assert.equal(queue.sample(0), "b0");
  assert.equal(await queue.end("b"), "c0");
});

test("an empty queue ends at once, and an error of the runner ends the queue", async () => {
  await start({}).done;
  const queue = start({ a: 1, b: 1, c: 1 });
  queue.running.get("a").reject(new Error("no workspace"));
  await assert.rejects(queue.done, /no workspace/);
  assert.equal(await queue.end("b"), "a0");
});
