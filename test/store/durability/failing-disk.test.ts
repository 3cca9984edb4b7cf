// A member on a simulated disk that fails or fills up at each of its operations in turn, which real disks do not do on
// demand.
import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError } from "../../../src/platform/base/index.ts";
import { decodePayload, type Member } from "../../../src/server/core/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import {
  type Death,
  type Incarnation,
  Machine,
  passTimeUntil,
  settle,
  startIncarnation,
} from "../../sim/member-incarnation.ts";

const { PutRequest, RangeRequest } = etcdserverpb;

/** More operations than this many puts take, including snapshots. */
const operationsMax = 200;
const puts = 40;
const noRoomBytes = 4096;

const isAlive = (incarnation: Incarnation | Death): incarnation is Incarnation => "member" in incarnation;

/** Resolves with whether it was acknowledged; false if the member dies. */
async function put(incarnation: Incarnation, key: string): Promise<boolean> {
  const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.alloc(100, key) });
  const response = incarnation.member.kv.put(request).then(
    () => true,
    (error: unknown) => {
      assert.ok(error instanceof EtcdError, String(error));
      return false;
    },
  );
  return passTimeUntil(incarnation.clock, Promise.race([response, incarnation.death.then(() => false)]));
}

async function putMany(incarnation: Incarnation, prefix: string): Promise<string[]> {
  const acknowledged: string[] = [];
  for (let n = 0; n < puts; n++) {
    const key = `${prefix}${n}`;
    if (await put(incarnation, key)) acknowledged.push(key);
  }
  return acknowledged;
}

async function keysOf(member: Member): Promise<Set<string>> {
  const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
  const { payloads } = await member.kv.range(RangeRequest.create(everything));
  return new Set(payloads.map((payload) => decodePayload(payload).key.toString()));
}

/** The next start on a working disk finds every acknowledged write, and the member accepts new ones. */
async function checkNextLife(machine: Machine, acknowledged: readonly string[]): Promise<void> {
  await settle();
  machine.crash();
  const incarnation = await startIncarnation(machine);
  assert.ok(isAlive(incarnation), `the member starts: ${"reason" in incarnation ? incarnation.reason : ""}`);
  const found = await passTimeUntil(incarnation.clock, keysOf(incarnation.member));
  const lost = acknowledged.filter((key) => !found.has(key));
  assert.deepEqual(lost, [], "acknowledged and lost");
  assert.equal(await put(incarnation, "after"), true);
  await passTimeUntil(incarnation.clock, incarnation.stop());
}

test("a member with one failed disk operation exits or continues, and loses nothing", async () => {
  let deaths = 0;
  for (let failing = 0; failing < operationsMax; failing++) {
    const machine = new Machine(failing + 1);
    machine.disk.configure({ onOperation: ({ number }) => (number === failing ? "EIO" : undefined) });
    const incarnation = await startIncarnation(machine);
    const acknowledged = isAlive(incarnation) ? await putMany(incarnation, "k") : [];
    if (isAlive(incarnation) && incarnation.isDead) {
      deaths++;
      assert.equal(await put(incarnation, "late"), false, "a dead member acknowledges nothing");
    }
    await checkNextLife(machine, acknowledged);
  }
  assert.ok(deaths > 0, "some failures hit a running member");
});

test("a member whose store fails exits, and loses nothing", async () => {
  const machine = new Machine(1);
  const incarnation = await startIncarnation(machine);
  assert.ok(isAlive(incarnation));
  const acknowledged = await putMany(incarnation, "a");
  machine.store.failNextWrite(new Error("IO error: 000007.log: Input/output error"));
  await passTimeUntil(incarnation.clock, incarnation.death);
  assert.equal(await put(incarnation, "late"), false);
  await checkNextLife(machine, acknowledged);
});

test("a member whose store has a full disk rejects writes until the store is written", async () => {
  const machine = new Machine(1);
  const incarnation = await startIncarnation(machine);
  assert.ok(isAlive(incarnation));
  const acknowledged = await putMany(incarnation, "a");
  machine.store.failNextWrite(new Error("IO error: 000007.log: No space left on device"));
  while (await put(incarnation, "filling")) await incarnation.clock.advance(10);
  assert.equal(incarnation.member.alarms.active().length, 1);
  await incarnation.clock.advance(1_000);
  assert.equal(incarnation.member.alarms.active().length, 0);
  acknowledged.push(...(await putMany(incarnation, "b")));
  assert.equal(acknowledged.length, 2 * puts);
  await checkNextLife(machine, acknowledged);
});

test("a member whose WAL's disk is full continues when there is space, and loses nothing", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const machine = new Machine(seed);
    const incarnation = await startIncarnation(machine);
    assert.ok(isAlive(incarnation));
    const acknowledged = await putMany(incarnation, "a");
    machine.disk.configure({ capacityBytes: machine.disk.usedBytes + machine.random.below(noRoomBytes) });
    acknowledged.push(...(await putMany(incarnation, "b")));
    assert.equal(incarnation.isDead, false);
    machine.disk.configure({});
    await incarnation.clock.advance(2_000);
    assert.equal(incarnation.member.alarms.active().length, 0);
    const later = await putMany(incarnation, "c");
    assert.equal(later.length, puts);
    await checkNextLife(machine, [...acknowledged, ...later]);
  }
});
