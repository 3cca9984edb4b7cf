import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { QuotaAlarm } from "./quota-alarm.ts";

const alarmOf = (memberId: bigint) => etcdserverpb.AlarmMember.create({ memberId, alarm: 1 });

/** Member 1, with a quota of 100 bytes. */
async function startMember(sizeBytes: number) {
  const alarms: etcdserverpb.AlarmMember[] = [];
  const warnings: string[] = [];
  const disk = { hasMarker: false, isFull: false };
  const state = { alarms: { list: () => alarms }, store: { sizeBytes }, quota: { limitBytes: 100 } };
  const marker = {
    exists: async () => disk.hasMarker,
    async write() {
      if (disk.isFull) throw new Error("ENOSPC");
      disk.hasMarker = true;
    },
    async remove() {
      disk.hasMarker = false;
    },
  };
  const logger = { debug() {}, info() {}, error() {}, warn: (message: string) => void warnings.push(message) };
  const load = () => QuotaAlarm.load({ ownId: 1n, state, marker, logger });
  const own = await load();
  const raise = () => own.raising(Promise.resolve().then(() => alarms.push(alarmOf(1n))));
  const restart = () => own.flush().then(load);
  return { own, alarms, state, disk, warnings, raise, restart };
}

test("a member reports nothing until it has applied an alarm, and has room up to 75% or without a quota", async () => {
  const { own, alarms, state } = await startMember(75);
  assert.equal(own.report(), undefined);
  alarms.push(alarmOf(2n));
  assert.deepEqual(own.report(), { hasRoom: true, ownsAlarm: false });
  state.store.sizeBytes = 76;
  assert.equal(own.report()!.hasRoom, false);
  state.quota.limitBytes = -1;
  assert.equal(own.report()!.hasRoom, true);
});

test("the alarm of a full database is remembered across a restart, and forgotten when it ends", async () => {
  const { own, alarms, raise, restart } = await startMember(99);
  const raising = raise();
  // Other entries are applied while the alarm is on its way.
  own.applied();
  await raising;
  assert.equal((await restart()).report()!.ownsAlarm, true);
  alarms.pop();
  own.applied();
  alarms.push(alarmOf(1n));
  assert.equal(own.report()!.ownsAlarm, false);
  assert.equal((await restart()).report()!.ownsAlarm, false);
});

test("an alarm that one large request raises is not the member's own, or it would flap", async () => {
  const { own, raise } = await startMember(75);
  await raise();
  assert.deepEqual(own.report(), { hasRoom: true, ownsAlarm: false });
});

test("a proposal that fails leaves no claim to a later alarm", async () => {
  const { own, alarms, restart } = await startMember(99);
  await assert.rejects(own.raising(Promise.reject(new Error("timed out"))), /timed out/);
  alarms.push(alarmOf(1n));
  assert.equal((await restart()).report()!.ownsAlarm, false);
});

test("a marker that cannot be written costs only the memory after a restart", async () => {
  const { own, disk, warnings, raise, restart } = await startMember(99);
  disk.isFull = true;
  await raise();
  assert.equal(own.report()!.ownsAlarm, true);
  assert.equal((await restart()).report()!.ownsAlarm, false);
  assert.deepEqual(warnings, ["failed to record the cause of an alarm"]);
});
