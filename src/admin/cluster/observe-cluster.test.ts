import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { FakeServer, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { known } from "../observe/fact.ts";
import { ClusterAccess } from "./cluster-access.ts";
import { observeCluster } from "./observe-cluster.ts";
import { planRemoval } from "./remove.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];
const { Member, MemberListResponse, ResponseHeader, StatusResponse } = etcdserverpb;

async function startMember(t: TestContext, ids: { clusterId: bigint; memberId: bigint }, urls: string[] = []) {
  const header = ResponseHeader.create(ids);
  const members = urls.map((url, at) => Member.create({ id: BigInt(at + 2), peerUrls: [url], clientUrls: [url] }));
  const { endpoint } = await FakeServer.start(t, [
    unaryHandler(MemberList, () => MemberListResponse.create({ header, members })),
    unaryHandler(Status, () => StatusResponse.create({ header })),
  ]);
  return `http://${endpoint.replace("http://", "")}`;
}

async function observeAt(t: TestContext, endpoint: string, facts: Parameters<typeof observeCluster>[2]["facts"] = []) {
  const directory = await temporaryDirectory(t);
  const place = { settingsFile: join(directory, "etcd.conf"), caDirectory: directory, now: () => new Date() };
  const access = new ClusterAccess({ clientOptions: { endpoints: [endpoint] }, options: { timeoutMs: 30_000 } });
  return observeCluster(access, place, { members: "any", facts });
}

test("a status counts only for the member and the cluster that gave it", async (t) => {
  const urls = [
    await startMember(t, { clusterId: 1n, memberId: 2n }),
    await startMember(t, { clusterId: 1n, memberId: 9n }),
    await startMember(t, { clusterId: 7n, memberId: 4n }),
  ];
  const endpoint = await startMember(t, { clusterId: 1n, memberId: 1n }, urls);
  const { members } = await observeAt(t, endpoint);
  assert.equal(members.isKnown && members.source, endpoint);
  const [right, otherMember, otherCluster] = known(members);
  assert.equal(right!.status?.header?.memberId, 2n);
  assert.match(otherMember!.failure!, /another server responds/);
  assert.match(otherCluster!.failure!, /belongs to another cluster, 7/);
});

test("an unknown member list is not an empty one, and what depends on it has the same reason", async (t) => {
  const endpoint = `unix://${join(await temporaryDirectory(t), "missing")}`;
  const seen = await observeAt(t, endpoint, ["own", "alive", "ca", "proxies"]);
  const reason = { kind: "unreachable", message: /^cannot get the members from unix:/ };
  for (const fact of [seen.members, seen.own, seen.alive, seen.ca, seen.proxies]) {
    assert.throws(() => known<unknown>(fact), reason);
  }
  const options = { names: ["m1"], isInverted: false, isDeadOnly: false, keepsProxies: false, settingsFile: "" };
  assert.throws(
    () => planRemoval({ ...seen, hasSharedCa: { isKnown: true, value: false, source: "" } }, options),
    reason,
  );
});

test("a failed query is an error for the operator, which names its source", async (t) => {
  const endpoint = await startMember(t, { clusterId: 1n, memberId: 1n });
  const { alarms } = await observeAt(t, endpoint, ["alarms"]);
  assert.throws(() => known(alarms), { name: "AdminError", message: new RegExp(`^cannot query ${endpoint}: .`) });
});
