import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { removeTree } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { silentLogger as logger } from "../../../store/apply/testing/key-space.ts";
import { openSimulatedBackend } from "../../../store/backend/testing/simulated-backend.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { Repair } from "../repair/repair.ts";
import { MemoryNetwork } from "../testing/memory-network.ts";
import { optionsInTest } from "../testing/options-in-test.ts";
import { plainCredentials } from "../testing/plain-credentials.ts";
import { startMember } from "./start-member.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const dirs = { wal: "/data/member/wal", snap: "/data/member/snap", store: "/data/member/store" };
const options = optionsInTest({
  name: "a",
  initialCluster: [{ name: "a", peerUrls: ["http://a:2380"] }],
  snapshotEntries: 5,
});

/** Starts the only member of a cluster. `beforeOpen` runs after the inspection, before the backend is opened. */
async function start({ disk, clock }: { disk: MemoryDisk; clock: ManualClock }, beforeOpen?: () => Promise<void>) {
  const openOffline = (dir: string) => openSimulatedBackend({ disk, dir, writeBufferBytes: 64 << 10 });
  const repair = new Repair({
    ...{ disk, clock, dirs, logger, openOffline },
    name: "a",
    isAutomatic: true,
    checkIntervalMs: 0,
    fault: undefined,
    sources: { inspect: async () => "silent", locate: async () => "silent", fetch: () => assert.fail("it is alone") },
    onDelay() {},
  });
  const deps = {
    ...{ disk, clock, logger, repair },
    random: new SeededRandom(1),
    metrics: new Metrics(),
    async openBackend() {
      await beforeOpen?.();
      return openOffline(dirs.store);
    },
    sha1: (bytes: Buffer) => createHash("sha1").update(bytes).digest(),
    credentials: plainCredentials,
    connect: new MemoryNetwork(clock).connect,
    fatal: (error: unknown) => assert.fail(String(error)),
  };
  const running = await startMember(options, deps, dirs);
  await running.ready;
  return { running, repair };
}

async function passTimeUntil(clock: ManualClock, work: Promise<void>): Promise<void> {
  let isDone = false;
  const done = (): void => {
    isDone = true;
  };
  work.then(done, done);
  while (!isDone) await clock.advance(5);
  return work;
}

test("a backend that falls behind the WAL after its inspection is repaired by the same start", async () => {
  const machine = { disk: new MemoryDisk(), clock: new ManualClock() };
  const keyCount = 20;
  const story = async (): Promise<void> => {
    const { running: first } = await start(machine);
    for (let n = 0; n < keyCount; n++) {
      await first.member.kv.put(PutRequest.create({ key: Buffer.from(`k${n}`) }), undefined);
    }
    await first.stop();

    let opens = 0;
    const { running, repair } = await start(machine, async () => {
      if (opens++ === 0) await removeTree(machine.disk, dirs.store);
    });
    const request = RangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l") });
    const { payloads } = await running.member.kv.range(request, undefined);
    await running.stop();
    assert.equal(payloads.length, keyCount);
    assert.equal(repair.condition.state, "intact");
    assert.equal(repair.condition.repairs.length, 1);
    assert.match(
      repair.condition.repairs[0]!.cause,
      /^the backend at \S+ is at index 0, but the WAL starts after index/,
    );
  };
  await passTimeUntil(machine.clock, story());
});
