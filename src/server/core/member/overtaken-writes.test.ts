// A change of users that commits between the check of a write's permissions and its entry.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Machine, passTimeUntil, startIncarnation } from "../../../../test/sim/member-incarnation.ts";
import type { Identity } from "../../../store/auth/index.ts";
import { authpb, etcdserverpb as pb } from "../../../wire/protobuf/index.ts";

test("a write is repeated unless the change takes its permission or ends its JWT", async (t) => {
  const incarnation = await startIncarnation(new Machine(1));
  assert.ok("member" in incarnation);
  t.after(() => passTimeUntil(incarnation.clock, incarnation.stop()));
  const { users, kv } = incarnation.member;
  const change = (fields: Parameters<typeof users.change>[0]) => users.change(fields, users.itself);
  const options = authpb.UserAddOptions.create({ noPassword: true });
  const addUser = (name: string) => change({ authUserAdd: pb.AuthUserAddRequest.create({ name, options }) });
  const key = Buffer.from("key");
  for (const name of ["root", "app"]) {
    await addUser(name);
    await change({ authRoleAdd: pb.AuthRoleAddRequest.create({ name }) });
    await change({ authUserGrantRole: pb.AuthUserGrantRoleRequest.create({ user: name, role: name }) });
  }
  const perm = authpb.Permission.create({ permType: authpb.PermissionType.READWRITE, key });
  await change({ authRoleGrantPermission: pb.AuthRoleGrantPermissionRequest.create({ name: "app", perm }) });
  await change({ authEnable: pb.AuthEnableRequest.create() });

  const app = users.withoutToken({ user: "app", revision: 1 });
  /** Both are checked before either is applied. */
  const putAfter = async (fields: Partial<pb.InternalRaftRequest>, identity: Identity) => {
    const changed = kv.write(fields, users.itself);
    return kv.put(pb.PutRequest.create({ key }), identity).finally(() => changed);
  };
  const adding = (name: string) => ({ authUserAdd: pb.AuthUserAddRequest.create({ name, options }) });
  await putAfter(adding("other"), app);
  const jwt: Identity = { user: "app", revision: app.revision, expiresWithRevision: true };
  await assert.rejects(putAfter(adding("third"), jwt), { kind: "AuthOldRevision" });
  const authUserRevokeRole = pb.AuthUserRevokeRoleRequest.create({ name: "app", role: "app" });
  await assert.rejects(putAfter({ authUserRevokeRole }, app), { kind: "PermissionDenied" });
  assert.deepEqual(kv.keyState("key"), { createRevision: 2, modRevision: 2, version: 1 });
});
