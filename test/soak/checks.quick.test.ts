import assert from "node:assert/strict";
import { test } from "node:test";
import { Ledger } from "./ledger.ts";
import { findTrend } from "./trends.ts";

const isRising = (sample: (n: number) => number) =>
  findTrend(
    Array.from({ length: 400 }, (_, n) => sample(n)),
    { share: 0.1, amount: 5 },
  ).isRising;

test("a leak is a trend, but a warm-up, a sawtooth and a peak are not", () => {
  assert.equal(
    isRising((n) => 100 + n / 4 + (n % 25)),
    true,
  );
  assert.equal(
    isRising((n) => Math.min(n, 100) + (n % 25) + (n > 390 ? 1_000 : 0)),
    false,
  );
  assert.equal(findTrend([], { share: 0, amount: 0 }).isRising, true);
});

const write = (revision: number, value = "v") => ({ revision, key: "k", value: Buffer.from(value) });

function fill(): Ledger {
  const ledger = new Ledger(1);
  ledger.observe(write(2));
  ledger.acknowledge(write(2));
  ledger.acknowledge(write(3));
  return ledger;
}

test("the ledger notices a lost event, a lost write and a stale store", () => {
  assert.throws(() => fill().observe(write(4)), /instead of 3/);
  assert.throws(() => fill().observe(write(3, "other")), /is lost/);
  assert.throws(() => fill().acknowledge(write(2)), /is lost/);
  assert.throws(() => fill().compare([write(2)]), /have no event/);
  const ledger = fill();
  ledger.observe(write(3));
  ledger.compare([write(3)]);
  assert.throws(() => ledger.compare([write(2)]));
});
