import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { StateRecord } from "../../../store/datadir/state/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { QuotaAlarm } from "./quota-alarm.ts";

const alarmOf = (memberId: bigint) => etcdserverpb.AlarmMember.create({ memberId, alarm: 1 });

/** Member 1, with a quota of 100 bytes. */
async function startMember(sizeBytes: number) {
  const alarms: etcdserverpb.AlarmMember[] = [];
  const warnings: string[] = [];
  const disk = new MemoryDisk();
  await disk.makeDirectory("/data/member");
  const state = { alarms: { list: () => alarms }, store: { sizeBytes }, quota: { limitBytes: 100 } };
  const logger = { debug() {}, info() {}, error() {}, warn: (message: string) => void warnings.push(message) };
  const dirs = { wal: "/data/member/wal", snap: "/data/member/snap" };
  let record: StateRecord | undefined;
  const restart = async () => {
    await record?.flush();
    record = new StateRecord({ disk, dirs, clock: new ManualClock() });
    await record.load();
    return new QuotaAlarm({ ownId: 1n, state, record, logger });
  };
  const own = await restart();
  own.start();
  const raise = () => own.raise(async () => alarms.push(alarmOf(1n)));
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
  const next = await restart();
  assert.equal(next.report()!.ownsAlarm, true);
  next.start();
  alarms.pop();
  next.applied();
  alarms.push(alarmOf(1n));
  assert.equal(next.report()!.ownsAlarm, false);
  assert.equal((await restart()).report()!.ownsAlarm, false);
});

test("after a crash, the cause is kept while the log is replayed, and only then compared with the alarms", async () => {
  for (const isReplayed of [true, false]) {
    const { alarms, raise, restart } = await startMember(99);
    await raise();
    alarms.pop();
    const next = await restart();
    next.applied();
    if (isReplayed) alarms.push(alarmOf(1n));
    next.start();
    alarms.push(alarmOf(2n));
    assert.equal(next.report()!.ownsAlarm, isReplayed);
  }
});

test("the cause is durable before the alarm is proposed", async () => {
  const { own, disk } = await startMember(99);
  await own.raise(async () => assert.match(`${await disk.readFile("/data/member/STATE.copy")}`, /NOSPACE/));
});

test("an alarm that one large request raises is not the member's own, or it would flap", async () => {
  const { own, raise } = await startMember(75);
  await raise();
  assert.deepEqual(own.report(), { hasRoom: true, ownsAlarm: false });
});

test("a proposal that fails leaves no claim to a later alarm", async () => {
  const { own, alarms, restart } = await startMember(99);
  await assert.rejects(
    own.raise(() => Promise.reject(new Error("timed out"))),
    /timed out/,
  );
  alarms.push(alarmOf(1n));
  assert.equal((await restart()).report()!.ownsAlarm, false);
});

test("a cause that cannot be written costs only the memory after a restart", async () => {
  const { own, disk, warnings, raise, restart } = await startMember(99);
  disk.configure({ capacityBytes: 0 });
  await raise();
  assert.equal(own.report()!.ownsAlarm, true);
  assert.equal((await restart()).report()!.ownsAlarm, false);
  assert.deepEqual(warnings, ["failed to record the cause of an alarm"]);
});
