import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import { MemberAlarms } from "./member-alarms.ts";

const { AlarmAction, AlarmMember, AlarmRequest, AlarmType } = etcdserverpb;
const { NONE, NOSPACE, CORRUPT } = AlarmType;

/** Member 1; its proposals are recorded and get an empty response. */
function memberWith(raised: readonly (readonly [bigint, etcdserverpb.AlarmType])[] = []) {
  const all = raised.map(([memberId, alarm]) => AlarmMember.create({ memberId, alarm }));
  const proposed: string[] = [];
  const disk = { fault: undefined as string | undefined };
  const cluster = { version: "3.7.0" };
  const alarms = new MemberAlarms({
    id: 1n,
    cluster,
    state: { alarms: { list: (kind) => all.filter(({ alarm }) => kind === NONE || alarm === kind) } },
    proposer: {
      async request({ alarm }: { alarm: etcdserverpb.AlarmRequest }) {
        proposed.push(`${alarm.action} ${alarm.alarm} of ${alarm.memberId}`);
        return [];
      },
    } as unknown as Proposer,
    diskFault: () => disk.fault,
  });
  const active = () => alarms.active().map(({ memberId, alarm }) => [memberId, alarm]);
  return { alarms, active, proposed, disk, cluster };
}

test("a member with a full disk adds one alarm of its own to the cluster's", () => {
  const { active, disk } = memberWith([[2n, CORRUPT]]);
  assert.deepEqual(active(), [[2n, CORRUPT]]);
  disk.fault = "no space left";
  assert.deepEqual(active(), [
    [2n, CORRUPT],
    [1n, NOSPACE],
  ]);
  const alarmed = memberWith([[1n, NOSPACE]]);
  alarmed.disk.fault = "no space left";
  assert.deepEqual(alarmed.active(), [[1n, NOSPACE]]);
});

test("alarms are read from the cluster, or from this member only while nothing can be written", async () => {
  const { alarms, proposed, disk } = memberWith([[2n, CORRUPT]]);
  const get = (alarm: etcdserverpb.AlarmType) =>
    alarms.request(AlarmRequest.create({ action: AlarmAction.GET, memberId: 0n, alarm }));
  assert.deepEqual(await get(NONE), []);
  assert.deepEqual(proposed, [`${AlarmAction.GET} ${NONE} of 0`]);
  disk.fault = "no space left";
  assert.equal((await get(NONE)).length, 2);
  assert.deepEqual(
    (await get(CORRUPT)).map(({ memberId }) => memberId),
    [2n],
  );
  assert.equal(proposed.length, 1);
});

test("an alarm is raised only once for a member or the whole cluster", async () => {
  const { alarms, proposed } = memberWith([[1n, NOSPACE]]);
  await alarms.raise(NOSPACE);
  assert.deepEqual(proposed, []);
  await alarms.raise(CORRUPT);
  await alarms.raise(NOSPACE, 0n);
  assert.deepEqual(proposed, [`${AlarmAction.ACTIVATE} ${CORRUPT} of 1`, `${AlarmAction.ACTIVATE} ${NOSPACE} of 0`]);
});

test("a full disk does not keep an alarm from being raised", async () => {
  const { alarms, proposed, disk } = memberWith();
  disk.fault = "no space left";
  await alarms.raise(CORRUPT, 0n);
  assert.deepEqual(proposed, [`${AlarmAction.ACTIVATE} ${CORRUPT} of 0`]);
});

test("an unknown alarm is not proposed while there may be a member of 3.5, which would panic", async () => {
  const { alarms, cluster, proposed } = memberWith();
  const alarm = 7 as etcdserverpb.AlarmType;
  const request = AlarmRequest.create({ action: AlarmAction.ACTIVATE, alarm });
  for (const version of ["3.0.0", "3.4.0", "3.5.0"]) {
    cluster.version = version;
    await assert.rejects(alarms.request(request), { kind: "NotCapable" });
  }
  cluster.version = "3.6.0";
  await alarms.request(request);
  assert.deepEqual(proposed, ["1 7 of 0"]);
});
