// Locks and elections at real servers, also together with upstream etcdctl, which uses the same recipes.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { type TestContext, test } from "node:test";
import { nextOutput } from "../../../../test/support/child-process.ts";
import { TestServer } from "../../../../test/support/server.ts";
import { requireUpstream, upstreamEtcdctl } from "../../../../test/support/upstream.ts";
import { prefixEnd } from "../../../platform/base/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError } from "../../light/index.ts";
import { Client } from "../client.ts";
import { Election, ElectionError } from "./election.ts";
import { Mutex } from "./mutex.ts";
import { openSession, type Session } from "./session.ts";
import { SessionExpired } from "./wait-for-turn.ts";

const { DeleteRange, Range } = services["etcdserverpb.KV"];
const { LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { DeleteRangeRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest, RangeRequest } = etcdserverpb;
const soon = { timeoutMs: 10_000 };

interface Place {
  readonly endpoint: string;
  readonly client: Client;
  session(): Promise<Session>;
}

async function setUp(t: TestContext, kind: "appliance" | "upstream"): Promise<Place | undefined> {
  if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return undefined;
  const server = await TestServer.start(kind);
  t.after(() => server.stop());
  const client = new Client({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  return { endpoint: server.endpoint, client, session: () => openSession(client) };
}

async function keysUnder(client: Client, prefix: string): Promise<string[]> {
  const key = Buffer.from(prefix);
  const request = RangeRequest.create({ key, rangeEnd: prefixEnd(key) });
  return (await client.unary(Range, request, soon)).kvs.map((kv) => kv.key.toString());
}

/** Resolves once this many keys exist, one for each waiting session. */
async function queued(client: Client, prefix: string, count: number): Promise<void> {
  const key = Buffer.from(prefix);
  const range = { key, rangeEnd: prefixEnd(key), createdNotify: true };
  for await (const _ of client.watch(range)) {
    if ((await keysUnder(client, prefix)).length >= count) return;
  }
}

for (const kind of ["upstream", "appliance"] as const) {
  test(`sessions and their leases at the server "${kind}"`, async (t) => {
    const place = await setUp(t, kind);
    if (place === undefined) return;
    const { client } = place;
    const ttlOf = async (id: bigint) =>
      (await client.unary(LeaseTimeToLive, LeaseTimeToLiveRequest.create({ id }), soon)).ttl;
    const session = await openSession(client, { ttlSeconds: 30 });
    assert.ok((await ttlOf(session.leaseId)) > 0n);
    const again = await openSession(client, { leaseId: session.leaseId });
    await again.orphan();
    assert.ok(again.lost.aborted);
    assert.ok(!session.lost.aborted);
    await session.close();
    assert.ok(session.lost.aborted);
    assert.equal(await ttlOf(session.leaseId), -1n);
  });

  test(`a lock passes from one session to the next at the server "${kind}"`, async (t) => {
    const place = await setUp(t, kind);
    if (place === undefined) return;
    const { client } = place;
    const sessions = [await place.session(), await place.session(), await place.session()];
    const [first, second, third] = sessions.map((session) => new Mutex(session, "lock")) as [Mutex, Mutex, Mutex];
    await first.lock();
    await first.lock();
    assert.equal(first.key, `lock/${sessions[0]!.leaseId.toString(16)}`);
    assert.ok(first.header!.revision > 0);
    assert.equal(await second.tryLock(), false);
    assert.deepEqual(await keysUnder(client, "lock/"), [first.key]);

    const order: string[] = [];
    const secondHas = second.lock().then(() => order.push("second"));
    await queued(client, "lock/", 2);
    const thirdHas = third.lock().then(() => order.push("third"));
    await queued(client, "lock/", 3);
    assert.deepEqual(order, []);
    await first.unlock();
    await secondHas;
    assert.deepEqual(order, ["second"]);
    await second.unlock();
    await thirdHas;
    await third.unlock();
    assert.equal(await second.tryLock(), true);
  });

  test(`a session that cancels its wait or loses its lease leaves the queue of the server "${kind}"`, async (t) => {
    const place = await setUp(t, kind);
    if (place === undefined) return;
    const { client } = place;
    const holder = new Mutex(await place.session(), "lock");
    await holder.lock();
    const abort = new AbortController();
    const impatient = new Mutex(await place.session(), "lock");
    const given = impatient.lock({ signal: abort.signal });
    await queued(client, "lock/", 2);
    abort.abort();
    await assert.rejects(given, (error) => error instanceof ClientError);
    assert.deepEqual(await keysUnder(client, "lock/"), [holder.key]);

    const session = await place.session();
    const unlucky = new Mutex(session, "lock");
    // The wait can fail before the calls below have returned.
    const lost = assert.rejects(unlucky.lock(), SessionExpired);
    await queued(client, "lock/", 2);
    const revoke = LeaseRevokeRequest.create({ id: session.leaseId });
    await client.unary(LeaseRevoke, revoke, soon);
    await holder.unlock();
    await lost;
  });

  test(`an election at the server "${kind}"`, async (t) => {
    const place = await setUp(t, kind);
    if (place === undefined) return;
    const { client } = place;
    const [one, two] = [new Election(await place.session(), "vote"), new Election(await place.session(), "vote")];
    await assert.rejects(one.leader(), ElectionError);
    await assert.rejects(one.proclaim(Buffer.from("x")), /^ElectionError: election: not leader$/);
    const abort = new AbortController();
    const observed = one.observe({ signal: abort.signal });
    const nextValue = async () => (await observed.next()).value?.kvs[0].value.toString();

    const first = nextValue();
    await one.campaign(Buffer.from("one"));
    assert.equal(await first, "one");
    assert.ok(one.revision > 0);
    assert.match(one.key, /^vote\/[0-9a-f]+$/);
    await one.proclaim(Buffer.from("one again"));
    assert.equal(await nextValue(), "one again");
    await one.campaign(Buffer.from("one once more"));
    assert.equal(await nextValue(), "one once more");

    const won = two.campaign(Buffer.from("two"));
    await queued(client, "vote/", 2);
    assert.equal((await two.leader()).kvs[0]!.value.toString(), "one once more");
    await one.resign();
    await won;
    assert.equal(await nextValue(), "two");
    assert.equal(one.key, "");

    await client.unary(DeleteRange, DeleteRangeRequest.create({ key: Buffer.from(two.key) }), soon);
    await assert.rejects(two.proclaim(Buffer.from("x")), ElectionError);
    const end = observed.next();
    abort.abort();
    assert.equal((await end).done, true);
  });
}

test("the appliance and upstream etcdctl respect each other's locks", async (t) => {
  const place = await setUp(t, "upstream");
  if (place === undefined || requireUpstream(t, "etcdctl") === undefined) return;
  const { client, endpoint } = place;
  const mutex = new Mutex(await place.session(), "lock");
  await mutex.lock();
  const child = spawn(upstreamEtcdctl, ["--endpoints", endpoint, "lock", "lock"], {
    env: { ...process.env, ETCDCTL_API: "3" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill("SIGKILL"));
  await queued(client, "lock/", 2);
  const printed = nextOutput(child.stdout);
  await mutex.unlock();
  assert.match(await printed, /^lock\/[0-9a-f]+\n/);
  const waiting = mutex.lock();
  await queued(client, "lock/", 2);
  child.kill("SIGINT");
  await waiting;
  assert.deepEqual(await keysUnder(client, "lock/"), [mutex.key]);
});
