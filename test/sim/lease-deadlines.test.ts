// The remaining time of a lease survives a crash if checkpoints are stored, and starts anew if they are not, as in
// etcd. One member in a simulation; the test advances the clock, and the crash loses what was not synced.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { type Incarnation, Machine, passTimeUntil, startIncarnation } from "./member-incarnation.ts";

const minuteMs = 60_000;
const ttl = 3_600n;
const kept = { leaseCheckpoint: true, leaseCheckpointPersist: true };

async function live(machine: Machine, options: Parameters<typeof startIncarnation>[1]): Promise<Incarnation> {
  const incarnation = await startIncarnation(machine, options);
  assert.ok("member" in incarnation, "the member starts");
  return incarnation;
}

async function remaining({ member, clock }: Incarnation, id: bigint): Promise<number> {
  const response = await passTimeUntil(clock, member.leases.timeToLive({ leaseId: id, keys: false }));
  assert.notEqual(response.ttl, -1n);
  return Number(response.ttl);
}

async function grant({ member, clock }: Incarnation): Promise<bigint> {
  const request = etcdserverpb.LeaseGrantRequest.create({ id: 77n, ttl });
  return (await passTimeUntil(clock, member.leases.grant(request))).id;
}

for (const { name, options, leftSeconds } of [
  { name: "with persisted checkpoints a lease keeps its remaining time", options: kept, leftSeconds: 2_400 },
  { name: "without checkpoints a lease has its full time again", options: {}, leftSeconds: 3_600 },
]) {
  test(name, async () => {
    const machine = new Machine(1);
    const first = await live(machine, options);
    const id = await grant(first);
    await first.clock.advance(20 * minuteMs);
    await first.stop();
    machine.crash();
    const second = await live(machine, options);
    const left = await remaining(second, id);
    assert.ok(Math.abs(left - leftSeconds) < 6 * 60, `${left} s left; expected about ${leftSeconds}`);
    await second.clock.advance((left + 10) * 1_000);
    const response = await passTimeUntil(second.clock, second.member.leases.timeToLive({ leaseId: id, keys: false }));
    assert.equal(response.ttl, -1n, "it ends in its time");
    await second.stop();
  });
}

test("renewing a lease voids its checkpoint", async () => {
  const machine = new Machine(2);
  const first = await live(machine, kept);
  const id = await grant(first);
  await first.clock.advance(30 * minuteMs);
  await passTimeUntil(first.clock, first.member.leases.renew(id));
  await first.stop();
  machine.crash();
  const second = await live(machine, kept);
  assert.ok((await remaining(second, id)) > 3_500);
  await second.stop();
});
