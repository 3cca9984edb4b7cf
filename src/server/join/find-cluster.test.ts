import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigError } from "../../platform/config/index.ts";
import { runIn } from "../../platform/config/testing/resolve-in-test.ts";
import { computeClusterId, initialMembers } from "../../store/membership/index.ts";
import { type BootstrapDeps, findCluster } from "./find-cluster.ts";
import type { RunningCluster } from "./peer-queries.ts";
import { type FakeDepsOptions, fakeDeps, memberOf } from "./testing/fake-deps.ts";
import { FakeEtcd } from "./testing/fake-etcd.ts";

async function find(flags: string, options: FakeDepsOptions = {}) {
  const deps = fakeDeps(options);
  return findCluster(await runIn({ argv: flags.split(" ") }), deps);
}

const own = "--name=a --initial-advertise-peer-urls=http://a:1";
const listed = `${own} --initial-cluster=a=http://a:1,b=http://b:1`;
const two = [
  { name: "a", peerUrls: ["http://a:1"] },
  { name: "b", peerUrls: ["http://b:1"] },
];

test("a new cluster consists of the listed members", async () => {
  assert.deepEqual(await find(`${listed} --initial-cluster-token=t`), {
    initialCluster: two,
    initialClusterToken: "t",
  });
});

test("a new member is rejected if the others know it as started", async () => {
  const { sha1 } = fakeDeps({});
  const [a, b] = initialMembers(two, { token: "etcd-cluster", sha1 });
  const known = [a!, b!].map(({ id, peerUrls, name }) => memberOf(id, peerUrls, name));
  const clusters = { "http://b:1": { clusterId: 1n, members: known } };
  await assert.rejects(find(listed, { clusters }), /has already been bootstrapped/);
});

test("an existing cluster is joined", async () => {
  const members = [memberOf(1n, "http://b:1", "b"), memberOf(2n, "http://a:1")];
  const cluster = { clusterId: 9n, members };
  const found = await find(`${listed} --initial-cluster-state=existing`, { clusters: { "http://b:1": cluster } });
  assert.deepEqual(found.join, { ...cluster, memberId: 2n });
});

test("contradictory settings are rejected as such", async () => {
  const flags = "--name=a --initial-cluster=b=http://b:1";
  await assert.rejects(find(flags), (error) => error instanceof ConfigError);
});

const records = {
  "_etcd-server._tcp.example.com": [
    { name: "b.", port: 1 },
    { name: "a.", port: 1 },
  ],
};

test("members are found in the DNS, this one by its name", async () => {
  const { initialCluster } = await find(`${own} --discovery-srv=example.com`, { records });
  assert.deepEqual(initialCluster, [
    { name: "a", peerUrls: ["http://a:1"] },
    { name: "0", peerUrls: ["http://b:1"] },
  ]);
});

test("a member found in the DNS may join, too", async () => {
  const members = [memberOf(1n, "http://b:1", "b"), memberOf(2n, "http://a:1")];
  const clusters = { "http://b:1": { clusterId: 9n, members } };
  const flags = `${own} --discovery-srv=example.com --initial-cluster-state=existing`;
  const { join } = await find(flags, { records, clusters });
  assert.equal(join?.memberId, 2n);
});

test("records with a duplicate URL are rejected", async () => {
  const twice = { "_etcd-server._tcp.example.com": [...records["_etcd-server._tcp.example.com"]] };
  twice["_etcd-server._tcp.example.com"].push({ name: "b", port: 1 });
  await assert.rejects(find(`${own} --discovery-srv=example.com`, { records: twice }), /duplicate/);
});

test("members are found at another etcd cluster, whose token becomes that of the new one", async (t) => {
  const etcd = new FakeEtcd();
  etcd.put("/_etcd/registry/tok/_config/size", "2");
  const discovery = `--discovery-endpoints=${await etcd.listen(t)} --discovery-token=tok`;
  const [a, b] = await Promise.all([
    find(`${own} ${discovery}`),
    find(`--name=b --initial-advertise-peer-urls=http://b:1 ${discovery}`),
  ]);
  assert.deepEqual(a, b);
  assert.equal(a.initialClusterToken, "tok");
  assert.deepEqual(
    a.initialCluster.toSorted((x, y) => (x.name < y.name ? -1 : 1)),
    two,
  );
});

test("the registrations of others are validated", async (t) => {
  const etcd = new FakeEtcd();
  etcd.put("/_etcd/registry/tok/_config/size", "2");
  etcd.put("/_etcd/registry/tok/members/1", "no member");
  const flags = `${own} --discovery-endpoints=${await etcd.listen(t)} --discovery-token=tok`;
  await assert.rejects(find(flags), /Cannot use the discovered cluster no member,a=http:\/\/a:1: URL/);
});

/** The members `two`, started with this token, and running at b. */
function runningWith(token: string) {
  const { sha1 } = fakeDeps({});
  const members = initialMembers(two, { token, sha1 }).map(({ id, peerUrls, name }) => memberOf(id, peerUrls, name));
  const clusterId = computeClusterId(
    members.map(({ id }) => id),
    sha1,
  );
  return { clusterId, members };
}

async function findBeside(running: RunningCluster, flags: string, isTokenChanged?: boolean) {
  const deps = fakeDeps({ clusters: { "http://b:1": running } });
  await findCluster(await runIn({ argv: flags.split(" ") }), {
    ...deps,
    knownPeerUrls: ["http://b:1"],
    isTokenChanged,
  });
  return deps.complaints;
}

test("a new token starts a new cluster, with a warning, while the old one runs at the same URLs", async () => {
  for (const isTokenChanged of [undefined, true]) {
    assert.match(
      String(await findBeside(runningWith("old"), listed, isTokenChanged)),
      /another --initial-cluster-token/,
    );
  }
  await findBeside(runningWith("old"), `${own} --initial-cluster=a=http://a:1`, true);
});

test("a member that has lost its data is rejected whenever the running cluster may be its own", async () => {
  const rejected = /has already been bootstrapped/;
  const { clusterId, members } = runningWith("etcd-cluster");
  const [readded, founder] = [memberOf(7n, "http://a:1", "a"), members.find(({ name }) => name === "b")!];
  // All members were replaced, but the cluster has the ID that the settings yield.
  await assert.rejects(findBeside({ clusterId, members: [readded] }, listed), rejected);
  // It was added to a cluster that another member has founded with this token.
  await assert.rejects(findBeside({ clusterId: 1n, members: [founder, readded] }, listed), rejected);
  // The cluster was restored with another token: the peers file knows, or the member would serve alone.
  await assert.rejects(findBeside(runningWith("restored"), listed, false), rejected);
  await assert.rejects(findBeside(runningWith("restored"), `${own} --initial-cluster=a=http://a:1`), rejected);
  await assert.rejects(findBeside({ clusterId: 1n, members: [memberOf(7n, "http://a:1")] }, listed, true), /waits for/);
});

test("a member that lists only itself starts no empty cluster while the members that it knew are silent", async () => {
  const alone = `${own} --initial-cluster=a=http://a:1`;
  const start = async (flags: string, known: Partial<BootstrapDeps>, options: FakeDepsOptions = {}) =>
    findCluster(await runIn({ argv: flags.split(" ") }), { ...fakeDeps(options), ...known });
  const known = { knownPeerUrls: ["http://b:1"], peersFile: "/data.peers", isTokenChanged: false };
  const refusal = /none of the members in \/data.peers responds.*delete that file.*--initial-cluster-token/;
  await assert.rejects(start(alone, known), refusal);
  await assert.rejects(start(alone, { ...known, isTokenChanged: undefined }), refusal);

  await start(alone, { ...known, isTokenChanged: true });
  await start(alone, { knownPeerUrls: [] });
  // All members were wiped, and none of them can serve alone.
  await start(listed, known);
  // This member was removed from the cluster.
  const rest = { clusterId: 9n, members: [memberOf(7n, "http://b:1", "b")] };
  await start(alone, known, { clusters: { "http://b:1": rest } });
});
