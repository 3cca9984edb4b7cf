import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleHistogram } from "../../contract.ts";
import { addSample, listValues, type Sample, windowMs } from "./activity.ts";

function sampleOf(atMs: number, requests: number, slow = 0): Sample {
  const latency: ConsoleHistogram = [
    [0.001, requests - slow],
    [0.101, requests],
    [null, requests],
  ];
  const counters = { atMs, requests, latency, walFsync: [] };
  return { atMs, members: [{ id: "1", name: "m1", peerUrls: [], clientUrls: [], isLearner: false, counters }] };
}

test("rates and p99 come from the differences between samples, with gaps for restarts and idle times", () => {
  const samples = [sampleOf(0, 1_000), sampleOf(5_000, 1_100, 100), sampleOf(10_000, 1_100, 100), sampleOf(15_000, 3)];
  assert.deepEqual(listValues(samples, "1", "requests"), [null, 20, 0, null]);
  const p99 = listValues(samples, "1", "latency").map((ms) => ms && Math.round(ms));
  assert.deepEqual(p99, [null, 100, null, null]);
  assert.deepEqual(listValues(samples, "2", "size"), [null, null, null, null]);
});

test("only the last minutes are kept", () => {
  const kept = addSample([sampleOf(0, 0), sampleOf(5_000, 0)], sampleOf(windowMs + 1, 0));
  assert.deepEqual(
    kept.map(({ atMs }) => atMs),
    [5_000, windowMs + 1],
  );
});
