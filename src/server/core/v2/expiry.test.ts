import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { V2Proposer } from "../consensus/hidden-v2.ts";
import { V2Expiry } from "./expiry.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** A leader with one key that expires at 60 s on the wall clock. */
function setUp() {
  const time = { errorMs: 0 };
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  clock.wallMs = () => clock.monotonicMs() - startMs + time.errorMs;
  const v2: { nextExpirationNs: bigint | undefined } = { nextExpirationNs: 60_000_000_000n };
  const v2Request = async (): Promise<void> => {
    v2.nextExpirationNs = undefined;
  };
  const proposer = { v2Request } as unknown as V2Proposer;
  const oldestVersion = async (): Promise<string> => "3.5.0";
  new V2Expiry({ state: { v2 }, raft: { isLeader: true }, clock, logger, proposer, oldestVersion }).applied();
  const isExpiredAfter = async (ms: number): Promise<boolean> => {
    await clock.advance(ms);
    return v2.nextExpirationNs === undefined;
  };
  return { time, isExpiredAfter };
}

test("a key expires on time, even if its TTL is longer than one timer", async () => {
  const { isExpiredAfter } = setUp();
  assert.deepEqual([await isExpiredAfter(59_900), await isExpiredAfter(200)], [false, true]);
});

test("a key expires within 10 s if the wall clock is set past its expiration", async () => {
  const { time, isExpiredAfter } = setUp();
  time.errorMs = 3_600_000;
  assert.ok(await isExpiredAfter(10_000));
});
