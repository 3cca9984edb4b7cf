import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { getText } from "../../support/get-text.ts";
import type { CrashingMember } from "./crashing-member.ts";
import { becomesHealthy, fillWhileWriting, noSpace, onSmallDisk, pause, places, writingMs } from "./full-disk.ts";

const { AlarmRequest, AlarmType, LeaseRevokeRequest, PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const { Alarm } = services["etcdserverpb.Maintenance"];
const { LeaseRevoke } = services["etcdserverpb.Lease"];

for (const place of places) {
  test(`a member with ${place.what} full rejects writes, says why, and recovers when there is space`, async (t) => {
    await onSmallDisk(t, place, async (member, disk) => {
      await fillWhileWriting(member, disk);
      await checkReportsFull(member);
      disk.empty();
      await recovered(member);
      await member.check();
      member.beginWriting();
      await pause(writingMs);
      await member.stopWriting();
      await member.check();
      await member.kill();
      await member.start();
    });
  });

  test(`a member killed with ${place.what} full has every write when it starts with free space`, async (t) => {
    await onSmallDisk(t, place, async (member, disk) => {
      await fillWhileWriting(member, disk);
      await member.kill();
      disk.empty();
      await member.start();
      member.beginWriting();
      await pause(writingMs);
      await member.stopWriting();
      await member.check();
    });
  });
}

test("a member whose store waits for space still stops, and loses nothing", async (t) => {
  await onSmallDisk(t, { what: "its store's disk", onSmallDisk: "store" }, async (member, disk) => {
    await fillWhileWriting(member, disk);
    assert.ok(await member.process.stop(), "it exits without being killed");
    await member.stop();
    disk.empty();
    await member.start();
  });
});

/** Clients, operators and probes see it; reads still work. */
async function checkReportsFull(member: CrashingMember): Promise<void> {
  const { process: server, client } = member;
  const key = Buffer.from("k");
  const put = await client.call(Put, PutRequest.create({ key }));
  assert.deepEqual(put, { kind: "failed", error: noSpace });
  await client.request(Range, RangeRequest.create({ key }));
  await client.request(Range, RangeRequest.create({ key, serializable: true }));
  const { alarms } = await client.request(Alarm, AlarmRequest.create());
  assert.deepEqual(
    alarms.map(({ alarm }) => alarm),
    [AlarmType.NOSPACE],
  );
  const health = await getText(`http://${server.endpoint}/health`);
  assert.equal(health?.status, 503);
  assert.deepEqual(JSON.parse(health.body), { health: "false", reason: "ALARM NOSPACE" });
  const ready = await getText(`http://${server.endpoint}/readyz`);
  assert.equal(ready?.status, 503);
  assert.match(ready.body, /^\[-\]disk_writable failed: /m);
  assert.equal((await getText(`http://${server.endpoint}/livez`))?.status, 200);
  assert.match(server.log.text, /"level":"error",.*"the disk is full: writes are rejected until/);
}

/** It recovers by itself once there is space; requests that waited in the log's queue have been processed. */
async function recovered(member: CrashingMember): Promise<void> {
  await becomesHealthy(member);
  const outcome = await member.client.call(LeaseRevoke, LeaseRevokeRequest.create({ id: 1n }));
  assert.ok(outcome.kind === "failed" && outcome.error.code === 5, "there is no such lease");
}
