// The real Patroni and PostgreSQL on three members, over the JSON gateway and the v2 API side by side.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Site } from "../lifecycle/site.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { notesOf, PatroniCluster, type Roles } from "./patroni/patroni-cluster.ts";
import { PatroniNode } from "./patroni/patroni-node.ts";
import { type PatroniSetup, patroniPackages, withPatroni } from "./patroni/with-patroni.ts";
import { routes, withLogs } from "./support/etcd-setup.ts";
import { install, missingMicromamba } from "./support/install.ts";
import { hangMs } from "./support/run-to-success.ts";

/** What a node logs when it gives up the primary's role, takes it, or finds the lock free. */
const roleChange = /^.*(demot|promot|failed to update leader lock|Lock owner: None).*$/gim;

async function switchOver(cluster: PatroniCluster): Promise<void> {
  await cluster.insert("bootstrap");
  const before = await cluster.roles();
  assert.equal(before.replicas.length, 1);
  await cluster.switchOver();
  await cluster.insert("switchover");
  const expected = { primary: before.replicas[0]!, replicas: [before.primary], timeline: before.timeline + 1 };
  assertRoles(await cluster.roles(), expected);
}

function assertRoles(actual: Roles, expected: Roles): void {
  const describe = ({ primary, replicas, timeline }: Roles) => [
    primary.name,
    replicas.map(({ name }) => name),
    timeline,
  ];
  assert.deepEqual(describe(actual), describe(expected));
}

async function disturbEtcd({ etcd, clusters }: PatroniSetup): Promise<void> {
  const renewLocks = async (): Promise<void> => {
    await Promise.all(clusters.map((cluster) => cluster.renewsLock()));
  };
  await renewLocks();
  const before = await Promise.all(clusters.map((cluster) => cluster.roles()));
  const logs = clusters.flatMap(({ nodes }) => nodes.map(({ log }) => ({ log, from: log.text.length })));
  await etcd.withoutLeader(renewLocks);
  await etcd.restartEach(renewLocks);
  for (const [index, cluster] of clusters.entries()) {
    await cluster.insert("restarts of etcd");
    assertRoles(await cluster.roles(), before[index]!);
  }
  for (const { log, from } of logs) assert.deepEqual(log.text.slice(from).match(roleChange) ?? [], []);
}

/** The replica takes over when the dead primary's key expires. */
async function failOver(cluster: PatroniCluster): Promise<void> {
  const { primary, replicas, timeline } = await cluster.roles();
  const successor = replicas[0]!;
  await primary.kill();
  await cluster.insert("failover");
  await cluster.renewsLock();
  assertRoles(await cluster.roles(), { primary: successor, replicas: [], timeline: timeline + 1 });
  assert.deepEqual(await notesOf(successor), ["bootstrap", "switchover", "restarts of etcd", "failover"]);
}

for (const route of routes) {
  test(`Patroni, connected ${route}, moves the primary on request and when it dies, not when members do`, async (t) => {
    const bin = await install(patroniPackages);
    if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
    const directory = await temporaryDirectory(t);
    await withPatroni({ kind: "appliance", route, bin, directory, modes: ["etcd3", "etcd"] }, async (setup) => {
      await Promise.all(setup.clusters.map(switchOver));
      await disturbEtcd(setup);
      await Promise.all(setup.clusters.map(failOver));
    });
  });
}

test("Patroni needs no secret behind a proxy with a host user, and cannot read outside its prefix", async (t) => {
  const bin = await install(patroniPackages);
  if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
  const directory = await temporaryDirectory(t);
  const site = await Site.create(t);
  const m1 = site.members[0]!;
  for (const command of [
    "role add patroni",
    "role grant-permission patroni readwrite /service/main/ --prefix",
    "user add patroni --no-password",
    "user grant-role patroni patroni",
  ])
    await m1.ctl(...command.split(" "));
  const nodes: PatroniNode[] = [];
  const start = async (name: string, scope: string) => {
    const proxy = await site.addProxy(name, "--host-user", "patroni");
    const store = { etcd3: { hosts: `localhost:${proxy.ports.client}`, use_proxies: true } };
    nodes.push(await PatroniNode.start(name, { bin, directory, scope, store }));
    return nodes.at(-1)!;
  };
  try {
    const cluster = new PatroniCluster([await start("db1", "main"), await start("db2", "main")]);
    await switchOver(cluster);
    await cluster.renewsLock();
    const { primary } = await cluster.roles();
    assert.equal(await m1.ctl("get", "/service/main/leader", "--print-value-only"), `${primary.name}\n`);
    const outsider = await start("db3", "other");
    assert.ok(await outsider.log.shows(/permission denied/, { withinMs: hangMs, from: 0 }));
    assert.equal(await m1.ctl("get", "/service/other/", "--prefix"), "");
  } catch (error) {
    throw withLogs(error, Object.fromEntries(nodes.map(({ name, log }) => [name, log.text])));
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
  }
});
