import assert from "node:assert/strict";
import { test } from "node:test";
import { ProxyContacts, proxyField, unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type ClusterReport, type HttpRequest, pushLimits } from "../../../wire/http/index.ts";
import { ReportFeed } from "./report-feed.ts";

function createFeed() {
  const clock = new ManualClock();
  const contacts = new ProxyContacts(clock);
  const member = { leader: 1n, revision: 1, reports: 0, reads: 0, read: async () => {}, disk: async () => {} };
  const feed = new ReportFeed({
    clock,
    contacts,
    random: { below: (bound) => bound - 1 },
    async report() {
      member.reports++;
      await member.disk();
      return { leader: member.leader, revision: member.revision } as ClusterReport;
    },
    readLinearizably() {
      member.reads++;
      return member.read();
    },
  });
  const get = (query: string, onGone: HttpRequest["onGone"] = () => {}) =>
    feed.handle({
      method: "GET",
      query: new URLSearchParams(query),
      headers: new Map([[proxyField, "web1 1.2.0"]]),
      peer: { remoteAddress: "unix" },
      memory: unlimitedReservation(),
      onGone,
    } as unknown as HttpRequest);
  const follow = async (query = "follow", resumed?: Promise<void>) => {
    const stream = { reports: [] as Record<string, unknown>[], heartbeats: 0, isEnded: false, leave() {} };
    const { body } = await get(query, (leave) => Object.assign(stream, { leave }));
    void (async () => {
      for await (const line of body) {
        if (String(line) === "\n") stream.heartbeats++;
        else stream.reports.push(JSON.parse(String(line)));
        await resumed;
      }
      stream.isEnded = true;
    })();
    await clock.yield();
    return stream;
  };
  return { clock, contacts, member, feed, get, follow };
}

test("a stream gets a report at once, after a change other than the revision, and periodically", async () => {
  const { clock, member, follow } = createFeed();
  const stream = await follow();
  member.revision++;
  await clock.advance(1_000);
  assert.deepEqual(stream.reports, [{ leader: "1", revision: 1, canPush: true, keepsSharedCandidates: true }]);
  member.leader = 2n;
  await clock.advance(250);
  assert.equal(stream.reports[1]!.leader, "2");
  await clock.advance(2 * pushLimits.reportMs);
  assert.deepEqual([stream.reports.length, stream.heartbeats], [4, 0]);
  await clock.advance(pushLimits.streamMs);
  assert.deepEqual([stream.isEnded, clock.pendingTimers], [true, 0]);
});

test("heartbeats continue while the disk and the reads hang", async () => {
  const { clock, member, follow } = createFeed();
  const stream = await follow("follow&heartbeat");
  member.disk = member.read = () => new Promise(() => {});
  await clock.advance(10 * pushLimits.heartbeatMs);
  assert.equal(stream.heartbeats, 10);
});

test("a member is stalled while its reads are overdue or fail", async () => {
  const { clock, member, follow, get } = createFeed();
  const pending = Promise.withResolvers<void>();
  member.read = () => pending.promise;
  const { reports } = await follow();
  const isStalledAfter = (ms: number) => clock.advance(ms).then(() => reports.at(-1)!.isStalled === true);
  assert.deepEqual([await isStalledAfter(1_750), await isStalledAfter(250)], [false, true]);
  pending.resolve();
  assert.equal((await get("linearizable")).status, 200);
  assert.equal(await isStalledAfter(500), false);
  member.read = () => Promise.reject(new Error("timeout"));
  assert.equal(await isStalledAfter(1_750), true);
  assert.deepEqual([(await get("linearizable")).status, (await get("")).status], [503, 200]);
});

test("all streams share the reports and reads, and a change reaches them in slices", async () => {
  const { clock, member, follow } = createFeed();
  const streams = [await follow(), ...(await Promise.all(Array.from({ length: 999 }, () => follow())))];
  const countInformed = () => streams.filter(({ reports }) => reports.length === 2).length;
  member.leader = 2n;
  await clock.advance(250);
  assert.ok(countInformed() < 500);
  for (let slice = 0; slice < 8; slice++) await clock.yield();
  assert.deepEqual([countInformed(), member.reports, member.reads], [1_000, 2, 1]);
});

test("a stream that was not read continues with the latest report", async () => {
  const { clock, member, follow } = createFeed();
  const resumed = Promise.withResolvers<void>();
  const stream = await follow("follow&heartbeat", resumed.promise);
  for (const leader of [2n, 3n, 4n]) {
    member.leader = leader;
    await clock.advance(pushLimits.reportMs);
  }
  resumed.resolve();
  await clock.yield();
  assert.deepEqual([stream.reports.map(({ leader }) => leader), stream.heartbeats], [["1", "4"], 1]);
});

test("a proxy counts as just heard from until its last stream is gone, and then nothing runs", async () => {
  const { clock, contacts, follow } = createFeed();
  for (const stream of [await follow(), await follow()]) {
    assert.equal(contacts.list()[0]!.agoMs, 0);
    stream.leave();
    await clock.advance(5_000);
  }
  assert.deepEqual([contacts.list()[0]!.agoMs, clock.pendingTimers], [5_000, 0]);
});

test("a stop ends the streams and rejects new ones", async () => {
  const { clock, feed, follow, get } = createFeed();
  const stream = await follow();
  feed.stop();
  await clock.yield();
  assert.deepEqual([stream.isEnded, (await get("follow")).status], [true, 503]);
});
