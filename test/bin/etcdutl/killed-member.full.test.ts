// An upstream member that is killed while it writes: most of what it has acknowledged is in its log, but not yet in its
// store.

import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { waitForPreviousChange } from "../../support/cluster/previous-change.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, requireUpstreamMinor, targetVersionFlags, upstreamMinor } from "../../support/upstream.ts";
import { startWriters, writesBeforeKill } from "./acknowledged-writes.ts";
import { etcdutlOutput, startOn } from "./etcdutl.ts";

const {
  AlarmAction,
  AlarmRequest,
  AlarmType,
  AuthEnableRequest,
  AuthenticateRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
  LeaseGrantRequest,
  MemberAddRequest,
  MemberRemoveRequest,
  PutRequest,
} = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const { MemberAdd, MemberRemove } = services["etcdserverpb.Cluster"];
const { Alarm } = services["etcdserverpb.Maintenance"];

const lease = 77n;

/** Everything that an etcd stores, as it returns it. */
async function factsOf(t: TestContext, kind: "upstream" | "appliance", dir: string) {
  const { server, client } = await startOn(t, kind, dir);
  const plain = new EtcdClient(server.endpoint);
  const list = AlarmRequest.create({ action: AlarmAction.GET });
  const { alarms } = await plain.request(Alarm, list);
  plain.close();
  const facts = { hash: await client.hash(), leases: await client.leases(), members: await client.members(), alarms };
  return { server, facts };
}

async function withClient(endpoint: string, talk: (client: EtcdClient) => Promise<unknown>) {
  const client = new EtcdClient(endpoint);
  await talk(client);
  client.close();
}

/** Upstream etcd syncs its store when it starts, and then no more. Version 3.7 would never become ready. */
const seldom = ["--backend-batch-interval", "1h", "--backend-batch-limit", "1000000"] as const;
const ways = [
  { what: "as it does by itself", flags: [] },
  { what: "once at its start and no more", flags: seldom },
] as const;

for (const { what, flags } of ways) {
  test(`an upstream member that syncs its store ${what} is killed, and everything acknowledged is imported`, async (t) => {
    if (!requireUpstreamMinor(t, flags === seldom ? { max: 5 } : {})) return;
    const dir = await temporaryDirectory(t);
    const [theirs, reference, imported] = ["theirs", "reference", "imported"].map((name) => join(dir, name));
    const server = await TestServer.start("upstream", ["--data-dir", theirs!, ...flags]);
    t.after(() => server.stop());
    await withClient(server.endpoint, async (client) => {
      await client.request(LeaseGrant, LeaseGrantRequest.create({ id: lease, ttl: 6_000n }));
      const peerUrls = ["http://127.0.0.1:1"];
      await client.request(MemberAdd, MemberAddRequest.create({ peerUrls, isLearner: true }));
    });
    const writers = await startWriters(t, [server.endpoint]);
    await withClient(server.endpoint, async (client) => {
      const alarm = { action: AlarmAction.ACTIVATE, memberId: 1n, alarm: AlarmType.NOSPACE };
      await client.request(LeaseGrant, LeaseGrantRequest.create({ id: lease + 1n, ttl: 6_000n }));
      await client.request(Alarm, AlarmRequest.create(alarm));
    });
    await server.kill();
    await writers.ended;
    await cp(theirs!, reference!, { recursive: true });
    const output = await etcdutlOutput("import", theirs!, "--data-dir", imported!);
    const [storeIndex, logIndex] = [...output.matchAll(/up to index (\d+)/g)].map((m) => Number(m[1]));
    t.diagnostic(`the store ended at index ${storeIndex}, the log at ${logIndex}`);
    if (flags.length > 0) assert.ok(storeIndex! + writesBeforeKill < logIndex!, output);
    const upstream = await factsOf(t, "upstream", reference!);
    await upstream.server.stop();
    const appliance = await factsOf(t, "appliance", imported!);
    assert.deepEqual(appliance.facts, upstream.facts);
    assert.equal(appliance.facts.members.length, 2);
    assert.equal(appliance.facts.alarms.length, 1);
    await writers.check(appliance.server.endpoint);
  });
}

for (const flags of [[], ["--snapshot-count", "5"]] as const) {
  const where = flags.length === 0 ? "from its beginning" : "behind a snapshot";
  test(`configuration changes after the last write of a key are applied once, with a log ${where}`, (t) =>
    configurationMovesOnce(t, flags));
}

async function configurationMovesOnce(t: TestContext, flags: readonly string[]): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const dir = await temporaryDirectory(t);
  const [theirs, imported] = ["theirs", "imported"].map((name) => join(dir, name));
  const first = await startOn(t, "upstream", theirs!, flags);
  let kept = 0n;
  await withClient(first.server.endpoint, async (client) => {
    const add = (peerUrl: string) =>
      client.request(MemberAdd, MemberAddRequest.create({ peerUrls: [peerUrl], isLearner: true }));
    for (let n = 0; n < 12; n++) await client.request(Put, PutRequest.create({ key: Buffer.from("k") }));
    const { member } = await add("http://127.0.0.1:1");
    await waitForPreviousChange(client);
    await client.request(MemberRemove, MemberRemoveRequest.create({ id: member!.id }));
    await waitForPreviousChange(client);
    kept = (await add("http://127.0.0.1:2")).member!.id;
  });
  const members = await first.client.members();
  // Everything is synced, but 3.4 records the last write of a key as the end of the store.
  await first.server.stop();
  await etcdutlOutput("import", theirs!, "--data-dir", imported!);
  const { server, client } = await startOn(t, "appliance", imported!);
  assert.deepEqual(await client.members(), members);
  const configurations = [...server.logTail.matchAll(/"switched configuration".*"learners":"(.*?)"/g)];
  // After 3.6 the log starts after the store, with the configuration, so no switch is logged.
  if (upstreamMinor() < 6) assert.equal(configurations.at(-1)?.[1], kept.toString(16));
}

test("after a member of the appliance is killed and exported, upstream etcd has everything acknowledged", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const dir = await temporaryDirectory(t);
  const [own, exported] = ["own", "exported"].map((name) => join(dir, name));
  const server = await TestServer.start("appliance", ["--data-dir", own!]);
  t.after(() => server.stop());
  await withClient(server.endpoint, (client) =>
    client.request(LeaseGrant, LeaseGrantRequest.create({ id: lease, ttl: 6_000n })),
  );
  const writers = await startWriters(t, [server.endpoint]);
  await server.kill();
  await writers.ended;
  const target = targetVersionFlags();
  const output = await etcdutlOutput("export", own!, "--data-dir", exported!, ...target);
  t.diagnostic(output);
  const upstream = await factsOf(t, "upstream", exported!);
  const appliance = await factsOf(t, "appliance", own!);
  assert.deepEqual(upstream.facts.hash, appliance.facts.hash);
  assert.deepEqual(upstream.facts.leases, appliance.facts.leases);
  assert.ok(upstream.facts.leases.includes(`${lease}`));
  await writers.check(upstream.server.endpoint);
});

test("a change of users that is only in the log is applied by either program", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  const dir = await temporaryDirectory(t);
  const [theirs, appliance] = [join(dir, "theirs"), join(dir, "appliance")];
  const server = await TestServer.start("upstream", ["--data-dir", theirs, ...seldom]);
  t.after(() => server.stop());
  const { AuthEnable, Authenticate, UserAdd, UserGrantRole } = services["etcdserverpb.Auth"];
  await withClient(server.endpoint, async (client) => {
    await client.request(UserAdd, AuthUserAddRequest.create({ name: "root", password: "secret" }));
    await client.request(UserGrantRole, AuthUserGrantRoleRequest.create({ user: "root", role: "root" }));
    await client.request(AuthEnable, AuthEnableRequest.create());
  });
  await server.kill();
  await etcdutlOutput("import", theirs, "--data-dir", appliance);
  const { endpoint } = (await startOn(t, "appliance", appliance)).server;
  const request = AuthenticateRequest.create({ name: "root", password: "secret" });
  await withClient(endpoint, (client) => client.request(Authenticate, request));
});
