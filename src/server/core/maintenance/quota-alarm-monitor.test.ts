import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { QuotaReport } from "../../peer/index.ts";
import { QuotaAlarmMonitor, quotaCheckIntervalMs } from "./quota-alarm-monitor.ts";

const { NOSPACE, CORRUPT } = etcdserverpb.AlarmType;
const alarmOf = (memberId: bigint, alarm: etcdserverpb.AlarmType = NOSPACE) =>
  etcdserverpb.AlarmMember.create({ memberId, alarm });

/** Member 1 leads three members that have room again. The quotas of 1 and 2 have raised alarms. */
function startLeader() {
  const clock = new ManualClock();
  const world = {
    raft: { isLeader: true, term: 2 },
    members: [1n, 2n, 3n].map((id) => ({ id, name: `m${id}` })),
    alarms: [alarmOf(1n), alarmOf(2n)],
    reports: new Map<bigint, QuotaReport | Error | undefined>(
      [1n, 2n, 3n].map((id) => [id, { hasRoom: true, ownsAlarm: id !== 3n }]),
    ),
    duringQuery: (): unknown => undefined,
    failure: undefined as Error | undefined,
    proposals: 0,
    log: [] as string[],
    check: () => clock.advance(2 * quotaCheckIntervalMs),
    stop: () => monitor.stop(),
  };
  const record = (message: string, fields?: object) => void world.log.push(`${message} ${JSON.stringify(fields)}`);
  const monitor: QuotaAlarmMonitor = new QuotaAlarmMonitor({
    ownId: 1n,
    raft: world.raft,
    cluster: { members: () => world.members },
    state: { alarms: { list: (type) => world.alarms.filter(({ alarm }) => alarm === type) } },
    quotaAlarm: { report: () => world.reports.get(1n) as QuotaReport },
    queries: {
      async quota(id) {
        await Promise.resolve();
        world.duringQuery();
        const report = world.reports.get(id);
        if (report instanceof Error) throw report;
        return report;
      },
    },
    alarms: {
      async request({ action, memberId, alarm }) {
        assert.equal(action, etcdserverpb.AlarmAction.DEACTIVATE);
        world.proposals++;
        if (world.failure) throw world.failure;
        world.alarms = world.alarms.filter((one) => one.memberId !== memberId || one.alarm !== alarm);
      },
    },
    clock,
    logger: { debug: record, info: record, warn: record, error: record },
  });
  return world;
}

type World = ReturnType<typeof startLeader>;

test("the leader disarms and logs the alarms of all quotas, and leaves CORRUPT", async () => {
  const world = startLeader();
  world.alarms.push(alarmOf(2n, CORRUPT));
  await world.check();
  assert.deepEqual(world.alarms, [alarmOf(2n, CORRUPT)]);
  assert.match(world.log.join("\n"), /^disarmed the NOSPACE.*"from":"1"}\ndisarmed the NOSPACE.*"from":"2"}$/);
});

const obstacles: readonly (readonly [string, (world: World) => unknown, RegExp])[] = [
  ["the leader is full", (w) => w.reports.set(1n, { hasRoom: false, ownsAlarm: true }), /75% .* on m1"/],
  ["a member without an alarm is full", (w) => w.reports.set(3n, { hasRoom: false, ownsAlarm: false }), /on m3"/],
  ["a member does not respond", (w) => w.reports.set(3n, new Error("refused")), /no report from m3;/],
  ["a member does not report its space", (w) => w.reports.set(3n, undefined), /no report from m3;/],
  ["a member has never started", (w) => w.members.push({ id: 10n, name: "" }), /no report from a;/],
  ["an alarm was raised by hand", (w) => w.alarms.push(alarmOf(3n)), /alarm of 3 is not known/],
  ["an alarm names no member", (w) => w.alarms.push(alarmOf(0n)), /alarm of 0 is not known/],
  ["an alarm is of a removed member", (w) => w.members.splice(1, 1), /alarm of 2 is not known/],
];

for (const [name, cause, reason] of obstacles) {
  test(`all alarms stay, and the reason is logged once, if ${name}`, async () => {
    const world = startLeader();
    cause(world);
    await world.check();
    await world.check();
    assert.equal(world.proposals, 0);
    assert.equal(world.log.length, 1);
    assert.match(world.log[0]!, reason);
  });
}

const races: Readonly<Record<string, (world: World) => unknown>> = {
  "the member stops": (world) => world.stop(),
  "it loses the leadership": (world) => Object.assign(world.raft, { isLeader: false }),
  "it is elected again": (world) => world.raft.term++,
  "a member is added": (world) => {
    const id = BigInt(world.members.length + 1);
    world.members.push({ id, name: "" });
    world.reports.set(id, { hasRoom: true, ownsAlarm: false });
  },
  "the alarms are disarmed and raised again": (world) => Object.assign(world, { alarms: [alarmOf(1n), alarmOf(2n)] }),
};

for (const [name, change] of Object.entries(races)) {
  test(`nothing is proposed if, during the queries, ${name}`, async () => {
    const world = startLeader();
    world.duringQuery = () => change(world);
    await world.check();
    assert.deepEqual([world.proposals, world.log], [0, []]);
  });
}

test("a follower does nothing until it leads, and a failed proposal is repeated", async () => {
  const world = startLeader();
  world.raft.isLeader = false;
  await world.check();
  assert.deepEqual([world.proposals, world.log], [0, []]);
  world.raft.isLeader = true;
  world.failure = new Error("timed out");
  await world.check();
  assert.match(world.log[0]!, /^failed to disarm alarm .*timed out/);
  world.failure = undefined;
  await world.check();
  assert.deepEqual(world.alarms, []);
});
