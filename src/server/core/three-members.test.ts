import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { Metrics } from "../../platform/host/index.ts";
import { decodePayload } from "../../store/apply/index.ts";
import { silentLogger } from "../../store/apply/testing/key-space.ts";
import { createMemoryDisk } from "../../store/backend/testing/memory-backend.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { recoveryMs } from "./health/stall-detector.ts";
import type { Member } from "./member/member.ts";
import { startMember } from "./open/start-member.ts";
import type { RunningMember } from "./runtime/member-runtime.ts";
import { MemoryNetwork } from "./testing/memory-network.ts";
import { optionsInTest } from "./testing/options-in-test.ts";
import { plainCredentials } from "./testing/plain-credentials.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const names = ["a", "b", "c"];

const options = optionsInTest({
  name: "",
  initialCluster: names.map((name) => ({ name, peerUrls: [`http://${name}:2380`] })),
  strictReconfigCheck: false,
});

class Cluster {
  readonly clock = new ManualClock();
  readonly network = new MemoryNetwork(this.clock);
  readonly running: RunningMember[] = [];
  /** In the same order as `running`. */
  readonly disks: MemoryDisk[] = [];

  /** @param seed - for the election timeouts */
  static async start(t: TestContext, seed = 1): Promise<Cluster> {
    const cluster = new Cluster();
    for (const [n, name] of names.entries()) await cluster.#startMember(name, seed + n);
    t.after(() => cluster.passTimeUntil(Promise.all(cluster.running.map((one) => one.stop()))));
    await cluster.passTimeUntil(Promise.all(cluster.running.map(({ ready }) => ready)));
    return cluster;
  }

  async #startMember(name: string, seed: number): Promise<void> {
    const { clock, network } = this;
    const disk = new MemoryDisk();
    this.disks.push(disk);
    const deps = {
      clock,
      random: new SeededRandom(seed),
      disk,
      logger: silentLogger,
      metrics: new Metrics(),
      openBackend: () => createMemoryDisk().open({ clock }),
      sha1: (bytes: Buffer) => createHash("sha1").update(bytes).digest(),
      credentials: plainCredentials,
      connect: network.connect,
      fatal: (error: unknown) => assert.fail(String(error)),
    };
    const dirs = { wal: "/data/member/wal", snap: "/data/member/snap", store: "/data/member/store" };
    this.running.push(await startMember({ ...options, name }, deps, dirs));
  }

  get members(): readonly Member[] {
    return this.running.map(({ member }) => member);
  }

  get leader(): Member {
    const leader = this.members.find(({ raft }) => raft.isLeader);
    assert.ok(leader, "there is a leader");
    return leader;
  }

  get followers(): readonly Member[] {
    return this.members.filter(({ raft }) => !raft.isLeader);
  }

  async passTimeUntil<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    work.then(done, done);
    while (!isDone) await this.clock.advance(5);
    return work;
  }

  put(member: Member, key: string, value: string): Promise<unknown> {
    const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.passTimeUntil(member.kv.put(request));
  }

  async get(member: Member, key: string): Promise<string | undefined> {
    const range = Promise.resolve(member.kv.range(RangeRequest.create({ key: Buffer.from(key) })));
    const { payloads } = await this.passTimeUntil(range);
    return payloads[0] && decodePayload(payloads[0]).value.toString();
  }
}

test("three members form a cluster, elect a leader and publish their attributes", async (t) => {
  const cluster = await Cluster.start(t);
  assert.equal(new Set(cluster.members.map(({ raft }) => raft.leader)).size, 1);
  assert.equal(cluster.followers.length, 2);
});

test("a put through any member can be read through every other", async (t) => {
  const cluster = await Cluster.start(t);
  for (const [n, writer] of cluster.members.entries()) {
    await cluster.put(writer, `key${n}`, `value${n}`);
    for (const reader of cluster.members) {
      assert.equal(await cluster.get(reader, `key${n}`), `value${n}`);
    }
  }
});

test("two members continue without their leader, which rejoins when it is back", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader: old } = cluster;
  await cluster.put(old, "before", "1");
  cluster.network.isolated.add(old.id);
  await cluster.clock.advance(5_000);
  assert.ok(!old.raft.isLeader);
  await cluster.put(cluster.leader, "without", "2");
  cluster.network.isolated.clear();
  assert.equal(await cluster.get(old, "without"), "2");
});

test("a write that an isolated leader accepted is executed after another leader is elected", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader: old } = cluster;
  cluster.network.isolated.add(old.id);
  const write = cluster.put(old, "key", "of the old leader");
  await cluster.clock.advance(4_000);
  cluster.network.isolated.clear();
  await write;
  for (const member of cluster.members) {
    assert.equal(await cluster.get(member, "key"), "of the old leader");
  }
});

test("an isolated member serves neither writes nor reads, and says why", async (t) => {
  const cluster = await Cluster.start(t);
  const cut = cluster.followers[0]!;
  cluster.network.isolated.add(cut.id);
  await assert.rejects(cluster.put(cut, "key", "value"), /request timed out/);
  await assert.rejects(cluster.get(cut, "key"), /request timed out/);
});

test("a leader whose disk stalls transfers leadership before an election timeout, and may lead again later", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader: slow, clock } = cluster;
  const { term } = slow.raft;
  const resume = hangDisk(cluster, slow);
  const write = cluster.put(slow, "key", "value");
  const startMs = clock.monotonicMs();
  while (cluster.members.every(({ raft }) => !raft.isLeader || raft.term === term)) {
    await clock.advance(5);
  }
  assert.ok(clock.monotonicMs() - startMs < options.electionTimeoutMs, "nobody had to time out");
  assert.match(slow.status.slowness ?? "", /a WAL write has been pending for \d+ ms/);
  await cluster.put(cluster.leader, "meanwhile", "1");
  resume();
  await write;
  await clock.advance(recoveryMs + 1_000);
  assert.equal(slow.status.slowness, undefined);
  await cluster.passTimeUntil(cluster.leader.moveLeader(slow.id));
  assert.equal(cluster.leader, slow);
  assert.equal(await cluster.get(slow, "meanwhile"), "1");
});

/** Makes a member's disk hang until the returned function is called. */
function hangDisk(cluster: Cluster, member: Cluster["leader"]): () => void {
  const hang = Promise.withResolvers<undefined>();
  cluster.disks[cluster.members.indexOf(member)]!.configure({ onOperation: () => hang.promise });
  return () => hang.resolve(undefined);
}

test("each of several leaders in a row is replaced when its disk hangs, even one that has just stalled", async (t) => {
  const cluster = await Cluster.start(t);
  const { clock } = cluster;
  const timesMs: number[] = [];
  for (let n = 0; n < 6; n++) {
    const { leader } = cluster;
    const { term } = leader.raft;
    const resume = hangDisk(cluster, leader);
    const write = cluster.put(leader, "key", `${n}`);
    const startMs = clock.monotonicMs();
    while (cluster.members.every(({ raft }) => !raft.isLeader || raft.term === term)) await clock.advance(20);
    timesMs.push(clock.monotonicMs() - startMs);
    resume();
    await cluster.passTimeUntil(write);
    await clock.advance(500);
  }
  assert.ok(Math.max(...timesMs.slice(0, 2)) < options.electionTimeoutMs, `${timesMs}`);
  assert.ok(Math.max(...timesMs) < 4 * options.electionTimeoutMs, `${timesMs}`);
});

test("a leader stays if all disks hang together, even if its own returns a little later", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader, clock } = cluster;
  const { term } = leader.raft;
  const resume = hangDisk(cluster, leader);
  const resumeOthers = cluster.members.filter((one) => one !== leader).map((one) => hangDisk(cluster, one));
  const write = cluster.put(leader, "key", "value").catch(() => undefined);
  for (let ms = 0; ms < 10_000; ms += 50) await clock.advance(50);
  for (const resumeOther of resumeOthers) resumeOther();
  for (let ms = 0; ms < 2_000; ms += 50) await clock.advance(50);
  resume();
  await cluster.passTimeUntil(write);
  await clock.advance(2_000);
  assert.deepEqual([cluster.leader.id, leader.raft.term], [leader.id, term]);
});

test("every member holds calls that require a leader during a transfer, but not while it is cut off", async (t) => {
  const cluster = await Cluster.start(t);
  const held = new Map<Member, Promise<boolean>>();
  cluster.network.onDelivered = () => {
    for (const member of cluster.members) {
      if (member.raft.leader === 0n && !held.has(member)) held.set(member, member.leadership.earlyElection.hold());
    }
  };
  await cluster.passTimeUntil(cluster.leader.moveLeader(cluster.followers[0]!.id));
  assert.deepEqual(await cluster.passTimeUntil(Promise.all(held.values())), [true, true, true]);

  const follower = cluster.followers[0]!;
  cluster.network.isolated.add(follower.id);
  while (follower.raft.leader !== 0n) await cluster.clock.advance(5);
  assert.equal(follower.leadership.earlyElection.isRunning, false);
});

test("a leader whose process exited is replaced before an election timeout, and requests sent to it fail then", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader: old, followers, clock } = cluster;
  const startMs = clock.monotonicMs();
  cluster.network.isolated.add(old.id);
  const write = assert.rejects(
    cluster.put(followers[0]!, "key", "sent to the old leader"),
    /timed out, possibly due to previous leader failure/,
  );
  const notified = followers.map(({ id }) => id);
  cluster.network.reportGone(old.id, notified);
  await write;
  const leader = followers.find(({ raft }) => raft.isLeader);
  assert.equal(leader?.id, notified.toSorted((a, b) => (a < b ? -1 : 1))[0]);
  await cluster.put(followers[0]!, "key", "sent to the new leader");
  assert.equal(await cluster.get(followers[1]!, "key"), "sent to the new leader");
  assert.ok(clock.monotonicMs() - startMs < options.electionTimeoutMs, "nobody had to time out");
});

test("a leader that one follower wrongly considers gone stays leader, in the same term", async (t) => {
  const cluster = await Cluster.start(t);
  const { leader, followers, clock } = cluster;
  const { term } = leader.raft;
  cluster.network.reportGone(leader.id, [followers[0]!.id]);
  await cluster.put(followers[0]!, "key", "value");
  await clock.advance(5_000);
  assert.equal(cluster.leader, leader);
  assert.deepEqual(
    cluster.members.map(({ raft }) => [raft.leader, raft.term]),
    cluster.members.map(() => [leader.id, term]),
  );
});

test("a leader that is removed transfers leadership at once, and must be stopped", async (t) => {
  const cluster = await Cluster.start(t);
  await cluster.clock.advance(10_000);
  const { leader: old, followers } = cluster;
  const at = cluster.clock.monotonicMs();
  await cluster.passTimeUntil(old.members.remove(old.id));
  const { removed } = cluster.running.find(({ member }) => member === old)!;
  await cluster.put(followers[0]!, "key", "value");
  assert.ok(cluster.clock.monotonicMs() - at < 500, "sooner than any election timeout");
  await cluster.passTimeUntil(removed);
  assert.notEqual(
    cluster.members.find(({ raft }) => raft.isLeader && raft.term > 2),
    undefined,
  );
});
