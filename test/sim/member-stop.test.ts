// A member stops, whatever happens to its disk meanwhile.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { type Incarnation, Machine, passTimeUntil, startIncarnation } from "./member-incarnation.ts";

const { DeleteRangeRequest, PutRequest } = etcdserverpb;

async function startWithKeys(machine: Machine): Promise<Incarnation> {
  const incarnation = await startIncarnation(machine, { pageCacheBytesMax: 0, snapshotEntries: 1_000 });
  assert.ok("member" in incarnation);
  for (let n = 10; n < 30; n++) {
    await incarnation.member.kv.put(PutRequest.create({ key: Buffer.from(`k${n}`), value: Buffer.alloc(30_000) }));
  }
  return incarnation;
}

test("an entry that fails while the member stops is reported, and the stop ends", async () => {
  const machine = new Machine(1);
  const incarnation = await startWithKeys(machine);
  await incarnation.member.storage.defragment();
  const [reading, read] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  machine.disk.configure({
    onOperation: ({ kind }) => {
      if (kind !== "read") return undefined;
      reading.resolve();
      return read.promise;
    },
  });
  const all = DeleteRangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l"), prevKv: true });
  incarnation.member.kv.deleteRange(all).catch(() => undefined);
  await reading.promise;
  const stopped = incarnation.stop();
  await incarnation.clock.yield();
  read.resolve("EIO");
  await stopped;
  assert.equal(((await incarnation.death).reason as Error).name, "ApplyError");
  machine.crash();
  const next = await startIncarnation(machine);
  assert.ok("member" in next);
  assert.deepEqual([next.member.kv.keyState("k10"), next.member.kv.keyState("k29")], [undefined, undefined]);
  await next.stop();
});

test("a member stops if its disk becomes full at the last commit", async () => {
  const machine = new Machine(1);
  const incarnation = await startWithKeys(machine);
  await incarnation.member.kv.put(PutRequest.create({ key: Buffer.from("last"), value: Buffer.alloc(30_000) }));
  machine.disk.configure({ capacityBytes: machine.disk.usedBytes });
  await passTimeUntil(incarnation.clock, incarnation.stop());
  assert.equal(incarnation.isDead, false);
  machine.crash();
  const next = await startIncarnation(machine);
  assert.ok("member" in next);
  assert.notEqual(next.member.kv.keyState("last"), undefined);
  await next.stop();
});
