import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { alarmText, maintenanceService } from "./maintenance.ts";
import { openCall } from "./testing/open-call.ts";

const { AlarmMember, AlarmType } = etcdserverpb;

test("an alarm reads as upstream etcd prints it", () => {
  const text = (memberId: bigint, alarm: etcdserverpb.AlarmType): string =>
    alarmText(AlarmMember.create({ memberId, alarm }));
  assert.equal(text(5n, AlarmType.NOSPACE), "memberID:5 alarm:NOSPACE");
  assert.equal(text(2n ** 64n - 1n, AlarmType.CORRUPT), `memberID:${2n ** 64n - 1n} alarm:CORRUPT`);
  assert.equal(text(0n, AlarmType.CORRUPT), "alarm:CORRUPT");
  assert.equal(text(3n, AlarmType.NONE), "memberID:3");
  assert.equal(text(3n, 77 as etcdserverpb.AlarmType), "memberID:3 alarm:77");
});

test("hashes run one at a time, and those whose clients have left are not computed", async () => {
  const first = Promise.withResolvers<number>();
  let begun = 0;
  const member = {
    storage: { hash: async () => (begun++ === 0 ? first.promise : 7) },
    header: () => undefined,
  } as unknown as Member;
  const method = maintenanceService(member, "").find(({ shape }) => shape.path.endsWith("/Hash"))!;
  assert.ok(method.kind === "unary");
  const calls = [openCall(), openCall(), openCall()];
  const outcomes = Promise.allSettled(calls.map((call) => method.handle({}, call)));
  calls[1]!.giveUp();
  assert.equal(begun, 1);
  first.resolve(7);
  assert.deepEqual([(await outcomes).map(({ status }) => status), begun], [["fulfilled", "rejected", "fulfilled"], 2]);
});
