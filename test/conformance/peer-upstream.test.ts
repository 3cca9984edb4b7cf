// Raft and the transport with an upstream member: a cluster of two, whose other member is only src/raft and
// src/server/peer. Neither can commit anything alone.
// @weight core
// @mixed-versions

import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { BareMember, type BareMemberOptions, bareMinor } from "../support/bare-member.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { runCommand } from "../support/command.ts";
import { requireUpstream, upstreamEtcd, upstreamEtcdctl, upstreamMinor, upstreamVersion } from "../support/upstream.ts";

const token = "two-of-a-kind";

/** The addresses of a cluster of two, and its members, which may be started more than once. */
class Pair {
  readonly #t: TestContext;
  readonly #urls: ReadonlyMap<string, string>;
  readonly #clientUrl: string;
  readonly #dataDirs: string[] = [];

  private constructor(t: TestContext, urls: ReadonlyMap<string, string>, clientUrl: string) {
    this.#t = t;
    this.#urls = urls;
    this.#clientUrl = clientUrl;
  }

  /** undefined: the test is skipped. */
  static async create(t: TestContext): Promise<Pair | undefined> {
    const etcd = requireUpstream(t, "etcd");
    const etcdctl = requireUpstream(t, "etcdctl");
    if (etcd === undefined || etcdctl === undefined) return undefined;
    const url = async () => `http://127.0.0.1:${await reservePort()}`;
    const urls = new Map([
      ["upstream", await url()],
      ["bare", await url()],
    ]);
    return new Pair(t, urls, await url());
  }

  async newDataDir(): Promise<string> {
    const dataDir = await mkdtemp(join(tmpdir(), "peer-official-"));
    this.#dataDirs.push(dataDir);
    return dataDir;
  }

  startUpstream(dataDir: string, extraArgs: readonly string[] = []): Upstream {
    const peerUrl = this.#urls.get("upstream")!;
    const cluster = [...this.#urls].map(([name, url]) => `${name}=${url}`).join(",");
    const args = [
      "--name",
      "upstream",
      "--data-dir",
      dataDir,
      "--initial-cluster-token",
      token,
      "--listen-client-urls",
      this.#clientUrl,
      "--advertise-client-urls",
      this.#clientUrl,
      "--listen-peer-urls",
      peerUrl,
      "--initial-advertise-peer-urls",
      peerUrl,
      "--initial-cluster",
      cluster,
      "--logger=zap",
      ...extraArgs,
    ];
    const upstream = new Upstream(spawn(upstreamEtcd, args, { stdio: "ignore" }));
    this.#t.after(async () => {
      await upstream.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    return upstream;
  }

  startBare(options: Partial<BareMemberOptions>): BareMember {
    const bare = new BareMember({ name: "bare", cluster: this.#urls, token, ...options });
    this.#t.after(() => bare.stop());
    return bare;
  }

  /** etcdctl, connected to the upstream member. */
  async ctl(...words: string[]): Promise<string> {
    const args = ["--endpoints", this.#clientUrl, ...words];
    const { stdout, stderr, exit } = await runCommand(upstreamEtcdctl, args, { env: { ETCDCTL_API: "3" } });
    assert.equal(exit, 0, stderr);
    return stdout;
  }

  get(key: string): Promise<string> {
    return this.ctl("get", key, "--print-value-only");
  }
}

class Upstream {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;

  constructor(child: ChildProcess) {
    this.#child = child;
    this.#exited = new Promise((resolve) => child.once("exit", () => resolve()));
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }
}

/** A member that campaigns long after the other one has. */
const follows = { electionTicks: 100 };
const upstreamFollows = [
  "--heartbeat-interval=100",
  "--election-timeout=5000",
  "--initial-election-tick-advance=false",
];

/**
 * A condition for `until`, which evaluates it after every message. To search all entries each time would delay the
 * member's heartbeats.
 */
function hasApplied({ applied }: BareMember, text: string): () => boolean {
  let next = 0;
  return () => {
    while (next < applied.length && !applied[next]!.includes(text)) next++;
    return next < applied.length;
  };
}

test("an upstream leader replicates to this raft over this transport", async (t) => {
  const pair = await Pair.create(t);
  if (pair === undefined) return;
  pair.startUpstream(await pair.newDataDir());
  const bare = pair.startBare({ raft: follows });
  await bare.until("a leader is known", () => bare.node.leader !== 0n);
  assert.equal(bare.node.role, "follower");
  assert.equal(await pair.ctl("put", "key", "replicated value"), "OK\n");
  await bare.until("the put is applied", hasApplied(bare, "replicated value"));
  assert.equal(await pair.get("key"), "replicated value\n");
});

test("an upstream follower forwards proposals and acknowledges entries of this leader", async (t) => {
  const pair = await Pair.create(t);
  if (pair === undefined) return;
  pair.startUpstream(await pair.newDataDir(), upstreamFollows);
  const bare = pair.startBare({});
  await bare.until("the bare member leads", () => bare.node.role === "leader");
  assert.equal(await pair.ctl("put", "key", "forwarded value"), "OK\n");
  await bare.until("the put is applied", hasApplied(bare, "forwarded value"));
  assert.equal(await pair.get("key"), "forwarded value\n");
});

test("an upstream member responds to this member's queries", async (t) => {
  const pair = await Pair.create(t);
  if (pair === undefined) return;
  pair.startUpstream(await pair.newDataDir());
  const bare = pair.startBare({ raft: follows });
  await bare.until("a leader is known", () => bare.node.leader !== 0n);
  const upstream = bare.node.leader;
  const { queries } = bare.transport;
  const granted = await pair.ctl("lease", "grant", "60");
  const leaseId = BigInt(`0x${/lease ([0-9a-f]+) granted/.exec(granted)![1]}`);
  await pair.ctl("put", "leased", "value", `--lease=${leaseId.toString(16)}`);
  const cluster = `3.${Math.min(upstreamMinor(), bareMinor)}.0`;
  // It is decided once all members are known.
  const version = await eventually("the cluster has its version", async () => {
    const reported = await queries.version(upstream);
    return reported.cluster === cluster && reported;
  });
  assert.deepEqual(version, { server: upstreamVersion(), cluster, isFlexible: false });
  assert.equal(await queries.renewLeases(upstream, [leaseId]), undefined);
  assert.equal(await queries.renewLease(upstream, leaseId), 60n);
  const lease = await queries.leaseTimeToLive(upstream, { leaseId, keys: true });
  assert.deepEqual([lease.grantedTtl, lease.keys.map(String)], [60n, ["leased"]]);
  const none = { leaseId: 1n, keys: false };
  assert.deepEqual(await queries.leaseTimeToLive(upstream, none), { ttl: -1n, grantedTtl: 0n, keys: [] });
  await assert.rejects(queries.renewLease(upstream, 1n), { kind: "LeaseNotFound" });
  await assert.rejects(queries.promote(upstream, 1n), { kind: "MemberNotFound" });
  // Upstream responds to a membership change before its raft counts it as applied, and drops one that arrives in
  // between. After a later write, raft has counted it.
  await pair.ctl("lease", "grant", "60");
  await assert.rejects(queries.promote(upstream, upstream), { kind: "MemberNotLearner" });
  const { hash, revision, compactRevision } = await queries.hashKv(upstream, 2);
  assert.ok(hash > 0 && revision === 2 && compactRevision <= 0, `${hash} ${revision} ${compactRevision}`);
  await assert.rejects(queries.hashKv(upstream, 99), { kind: "FutureRev" });
});

/** Entries that an upstream member keeps besides its snapshot (DefaultSnapshotCatchUpEntries). */
const catchUpEntries = 5_000;

function putRequest(id: number, value: string): Buffer {
  const put = etcdserverpb.PutRequest.create({ key: Buffer.from("key"), value: Buffer.from(value) });
  const { InternalRaftRequest } = etcdserverpb;
  return InternalRaftRequest.encode(InternalRaftRequest.create({ id: BigInt(id), put }));
}

test("a snapshot comes from an upstream leader, and another goes to an upstream follower", async (t) => {
  const pair = await Pair.create(t);
  if (pair === undefined) return;
  const snapshots = ["--snapshot-count=100"];
  const dataDir = await pair.newDataDir();
  const first = pair.startUpstream(dataDir, snapshots);
  const before = pair.startBare({ raft: follows });
  await before.until("a leader is known", () => before.node.leader !== 0n);
  const count = catchUpEntries + 1_000;
  for (let i = 1; i <= count; i++) {
    before.propose(putRequest(i, `value ${i}`));
    if (i % 500 === 0) await before.until("they are applied", hasApplied(before, `value ${i}`));
  }
  await before.stop();
  await first.kill();

  // The leader's log no longer has the start, which a member without data needs.
  const second = pair.startUpstream(dataDir, snapshots);
  const lagging = pair.startBare({ raft: follows });
  await lagging.until("a snapshot has arrived", () => lagging.state !== undefined);
  assert.equal(await pair.ctl("put", "after", "the snapshot"), "OK\n");
  await lagging.until("entries follow it", hasApplied(lagging, "the snapshot"));
  assert.equal(lagging.state!.store.readUInt32LE(16), 0xed0cdaed, "the store is a bbolt file");
  await second.kill();

  // The same snapshot makes an empty upstream member a follower of this one.
  pair.startUpstream(await pair.newDataDir(), upstreamFollows);
  const campaigns = setInterval(() => lagging.campaign(), 300);
  t.after(() => clearInterval(campaigns));
  await lagging.until("the bare member leads", () => lagging.node.role === "leader");
  clearInterval(campaigns);
  assert.equal(await pair.ctl("put", "again", "and again"), "OK\n");
  assert.equal(await pair.get("key"), `value ${count}\n`);
  assert.equal(await pair.get("after"), "the snapshot\n");
  assert.deepEqual(
    lagging.warnings.filter((line) => line.includes("snapshot")),
    [],
  );
});
