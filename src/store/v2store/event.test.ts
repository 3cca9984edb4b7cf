import assert from "node:assert/strict";
import { test } from "node:test";
import { goJsonString } from "../../platform/base/index.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { encodeJsonString, formatTime } from "./event.ts";

test("times are formatted as by Temporal, before and after 1970 and with any number of digits", () => {
  const random = new SeededRandom(testSeed);
  for (let n = 0; n < 5_000; n++) {
    const unit = 10n ** BigInt(random.below(12));
    const seconds = n % 2 === 0 ? random.below(200_000) - 100_000 : 8 * (random.below(2 ** 31) - 2 ** 30);
    const ns = ((BigInt(seconds) * 10n ** 9n + BigInt(random.below(1e9))) / unit) * unit;
    assert.equal(formatTime(ns), new Temporal.Instant(ns).toString());
  }
});

test("every ASCII character is encoded as by Go", () => {
  for (let code = 0; code < 0x100; code++) {
    const text = `a${String.fromCharCode(code)}b`;
    assert.equal(encodeJsonString(text), goJsonString(text));
  }
});
