// A new cluster of which one member has not started yet: its version is undecided, and the missing member may be of any
// kind.
// @mixed-versions
import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember, type MemberKind } from "../../support/cluster/member.ts";
import { versionsOf } from "../../support/cluster/versions.ts";
import { requireUpstream, requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";
import { requestV2 } from "../v2/v2-client.ts";
import { v2StateOf } from "../v2/v2-data.ts";

const { AuthEnableRequest, AuthenticateRequest, AuthUserAddRequest } = etcdserverpb;
const { AuthUserGrantRoleRequest, MemberListRequest } = etcdserverpb;
const { AuthEnable, Authenticate, UserAdd, UserGrantRole } = services["etcdserverpb.Auth"];
const { MemberList } = services["etcdserverpb.Cluster"];
const password = "the-clear-password";

/** Starts all but the last, and adds the user root through the first. */
async function startWithoutLast(t: TestContext, kinds: readonly MemberKind[], flags: readonly string[] = []) {
  const members: ClusterMember[] = [];
  for (const [n, kind] of kinds.entries()) {
    members.push(await ClusterMember.create({ kind, name: `m${n + 1}` }));
    t.after(() => members[n]!.dispose());
  }
  const args = ["--initial-cluster", members.map(({ initialEntry }) => initialEntry).join(), ...flags];
  const [first, late] = [members[0]!, members.at(-1)!];
  for (const member of members.slice(0, -1)) member.start(args);
  for (const member of members.slice(0, -1)) await member.ready();
  await first.client.request(UserAdd, AuthUserAddRequest.create({ name: "root", password }));
  const grant = AuthUserGrantRoleRequest.create({ user: "root", role: "root" });
  await first.client.request(UserGrantRole, grant);
  const startLate = async (): Promise<void> => {
    late.start(args);
    await late.ready();
  };
  return { members, first, late, startLate };
}

async function hasClearPassword({ dataDir }: ClusterMember): Promise<boolean> {
  const wal = join(dataDir, "member", "wal");
  const segments = (await readdir(wal)).filter((name) => name.endsWith(".wal"));
  const contents = await Promise.all(segments.map((name) => readFile(join(wal, name))));
  return contents.some((bytes) => bytes.includes(password));
}

async function logsIn({ client }: ClusterMember, given: string): Promise<boolean> {
  const request = AuthenticateRequest.create({ name: "root", password: given });
  return (await client.call(Authenticate, request)).kind === "answered";
}

test("an upstream member that starts late can apply the log, which has no password in the clear", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { members, first, late, startLate } = await startWithoutLast(t, ["appliance", "appliance", "upstream"]);
  assert.equal((await versionsOf(first)).etcdcluster, "3.0.0");
  assert.equal(await hasClearPassword(first), false);
  await startLate();
  for (const { client, name } of members) {
    await eventually(`member ${name} knows the client URLs of all`, async () => {
      const listed = (await client.request(MemberList, MemberListRequest.create())).members;
      return listed.every(({ clientUrls }) => clientUrls.length > 0);
    });
  }
  await late.client.request(AuthEnable, AuthEnableRequest.create());
  assert.equal(await logsIn(first, password), true);
  assert.equal(await logsIn(late, ""), false);
  assert.equal(await logsIn(late, password), upstreamMinor() > 4);
});

test("a password is in the clear only if a running member of 3.4 needs it", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { members, first } = await startWithoutLast(t, ["appliance", "upstream", "appliance"]);
  const upstream = members[1]!;
  assert.equal(await hasClearPassword(first), upstreamMinor() === 4);
  await upstream.client.request(AuthEnable, AuthEnableRequest.create());
  assert.equal(await logsIn(upstream, password), true);
});

test("v2 keys that are written before the version is decided are the same on a running upstream member", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  const { members, first } = await startWithoutLast(t, ["appliance", "upstream", "appliance"], ["--enable-v2"]);
  await requestV2(first.endpoint, { method: "PUT", path: "/v2/keys/a", body: "value=1" });
  assert.deepEqual(await v2StateOf(members[1]!.endpoint), await v2StateOf(first.endpoint));
});
