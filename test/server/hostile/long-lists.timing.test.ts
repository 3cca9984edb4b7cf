// Lists of a million items: too many to create through a server in a test, so its modules are called directly.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { LongLists } from "../../../src/server/api/long-lists.ts";
import { readLimits } from "../../../src/server/limits-file/watch-limits-file.ts";
import type { Backend } from "../../../src/store/backend/index.ts";
// Otherwise loaded on first use, and type stripping would count as blocking the event loop. Builds have no types.
import "../../../src/server/limits-file/read-in-thread.ts";
import { RealClock } from "../../../src/platform/host/index.ts";
import { Lessor } from "../../../src/store/lease/index.ts";
import { LargeMessage } from "../../../src/wire/grpc/index.ts";
import { decodeInParts, etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BlockingMeter, blockedMsMax } from "./blocking-meter.ts";

const { LeaseTimeToLiveResponse } = etcdserverpb;

// The meter leaves out garbage collections, but V8 does not report the steps of incremental marking. With a million
// leases, one takes up to 65 ms.
setFlagsFromString("--no-incremental-marking");

const many = 1_000_000;
/** Fewer than the server applies in one iteration, as it checks the clock after each. */
const stepItems = 200;

/** Runs `work`, and fails if the event loop was blocked for too long at a time. */
async function assertNonBlocking<T>(t: TestContext, what: string, work: () => Promise<T>): Promise<T> {
  // The kernel only provides fresh pages here. In a virtual machine, those of a growing array can take 100 ms.
  const meter = new BlockingMeter({ countsKernel: false });
  const running = work();
  let isDone = false;
  const done = (): void => {
    isDone = true;
  };
  running.then(done, done);
  while (!isDone) {
    await nextTurn();
    meter.tick();
  }
  const worstMs = meter.takeWorstMs();
  t.diagnostic(`${what}: ${worstMs.toFixed(1)} ms`);
  assert.ok(worstMs < blockedMsMax, `${what} blocked the event loop for ${worstMs} ms`);
  return running;
}

test("the keys of a lease are sent and read in parts", async (t) => {
  const clock = new RealClock();
  const items = Array.from({ length: many }, (_, n) => `key/${String(n).padStart(8, "0")}`);
  const rest = LeaseTimeToLiveResponse.create({ id: 7n, ttl: 9n });
  const response = await assertNonBlocking(t, "encoding", () =>
    new LongLists(clock).respond(LeaseTimeToLiveResponse, {
      items,
      memory: { tryGrow: () => true },
      rest,
      fields: (some) => ({ keys: some.map((key) => Buffer.from(key, "latin1")) }),
    }),
  );
  assert.ok(response instanceof LargeMessage);
  const pieces: Buffer[] = [];
  for (let left = response.source.length; left > 0; left -= pieces.at(-1)!.length) {
    pieces.push(response.source.pull(16_384)!);
  }
  const encoded = Buffer.concat(pieces);
  let read = 0;
  await assertNonBlocking(t, "decoding", () =>
    decodeInParts(LeaseTimeToLiveResponse, encoded, {
      take: ({ keys }) => {
        for (const key of keys) if (key.equals(Buffer.from(items[read]!))) read++;
      },
      pause: () => clock.yield(),
    }),
  );
  assert.equal(read, many);
});

test("a limits file of many users is read while requests are served", async (t) => {
  const users = 20_000;
  const path = join(await temporaryDirectory(t), "limits.yml");
  const lines = Array.from({ length: users }, (_, n) => `  user ${n}: { watches: ${n + 1} }\n`);
  writeFileSync(path, `default: { watches: 7 }\nusers:\n${lines.join("")}`);
  const table = await assertNonBlocking(t, "reading", () => readLimits(path));
  assert.deepEqual([table.default.watches, table.users.size], [7, users]);
  assert.equal(table.users.get(`user ${users - 1}`)?.watches, users);
  writeFileSync(path, `default:\n  watchs: 7\nusers:\n${lines.join("")}`);
  await assert.rejects(readLimits(path), ({ cause }: Error) => /yml:2: "watchs"/.test(`${cause}`));
});

test("leases are granted, listed, and taken over by a new leader in steps", async (t) => {
  const clock = new RealClock();
  const lessor = new Lessor({
    backend: { put() {}, delete() {} } as unknown as Backend,
    clock,
    minTtlSeconds: 1,
    checkpointing: false,
    persistsCheckpoints: () => false,
  });
  const inSteps = (step: (n: number) => void) => async (): Promise<void> => {
    for (let n = 0; n < many; n++) {
      step(n);
      if (n % stepItems === 0) await clock.yield();
    }
  };
  await assertNonBlocking(
    t,
    "granting",
    inSteps((n) => lessor.grant(BigInt(n + 1), 100n)),
  );
  await assertNonBlocking(
    t,
    "attaching keys",
    inSteps((n) => lessor.attach(1n, `key/${n}`)),
  );
  await assertNonBlocking(t, "becoming the leader", async () => {
    lessor.promote(1_000);
    while (lessor.continuePromotion()) await clock.yield();
  });
  await assertNonBlocking(t, "revoking", async () => {
    let keys = 0;
    for (const _ of lessor.revoke(1n)) if (++keys % stepItems === 0) await clock.yield();
    assert.equal(keys, many);
  });
});
