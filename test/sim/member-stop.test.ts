// A member stops, whatever happens to its disk meanwhile.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { beginLife, type Life, Machine, passTimeUntil } from "./member-life.ts";

const { DeleteRangeRequest, PutRequest } = etcdserverpb;

async function startWithKeys(machine: Machine): Promise<Life> {
  const life = await beginLife(machine, { pageCacheBytesMax: 0, snapshotEntries: 1_000 });
  assert.ok("member" in life);
  for (let n = 10; n < 30; n++) {
    await life.member.kv.put(PutRequest.create({ key: Buffer.from(`k${n}`), value: Buffer.alloc(30_000) }));
  }
  return life;
}

test("an entry that fails while the member stops is reported, and the stop ends", async () => {
  const machine = new Machine(1);
  const life = await startWithKeys(machine);
  await life.member.storage.defragment();
  const [reading, read] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  machine.disk.configure({
    onOperation: ({ kind }) => {
      if (kind !== "read") return undefined;
      reading.resolve();
      return read.promise;
    },
  });
  const all = DeleteRangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l"), prevKv: true });
  life.member.kv.deleteRange(all).catch(() => undefined);
  await reading.promise;
  const stopped = life.stop();
  await life.clock.yield();
  read.resolve("EIO");
  await stopped;
  assert.equal(((await life.death).reason as Error).name, "ApplyError");
  machine.crash();
  const next = await beginLife(machine);
  assert.ok("member" in next);
  assert.deepEqual([next.member.kv.keyState("k10"), next.member.kv.keyState("k29")], [undefined, undefined]);
  await next.stop();
});

test("a member stops if its disk becomes full at the last commit", async () => {
  const machine = new Machine(1);
  const life = await startWithKeys(machine);
  await life.member.kv.put(PutRequest.create({ key: Buffer.from("last"), value: Buffer.alloc(30_000) }));
  machine.disk.configure({ capacityBytes: machine.disk.usedBytes });
  await passTimeUntil(life.clock, life.stop());
  assert.equal(life.isDead, false);
  machine.crash();
  const next = await beginLife(machine);
  assert.ok("member" in next);
  assert.notEqual(next.member.kv.keyState("last"), undefined);
  await next.stop();
});
