import assert from "node:assert/strict";
import { test } from "node:test";
import { authpb, etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Identity, SimpleTokens } from "../auth/index.ts";
import { applyRequest } from "./requests.ts";
import { finish, openState } from "./testing/key-space.ts";
import { findPlaintextPassword, withPasswordHash } from "./users.ts";

type Fields = Partial<etcdserverpb.InternalRaftRequest>;
const { Permission, PermissionType, UserAddOptions } = authpb;
const {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  Compare,
  DeleteRangeRequest,
  InternalAuthenticateRequest,
  InternalRaftRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RangeRequest,
  RequestHeader,
  RequestOp,
  TxnRequest,
} = etcdserverpb;

const hashedPassword = "aGFzaA==";
const b = Buffer.from("b");

/** Authentication is enabled; `ann` may write b and read nothing, `eve` may read b and write nothing. */
async function start() {
  const state = await openState();
  const applyFor = (identity: Identity, fields: Fields): unknown => {
    const header = RequestHeader.create({ username: identity.user, authRevision: identity.revision });
    return finish(
      applyRequest(state, InternalRaftRequest.create({ ...fields, header }), { index: 17, hasClient: true }),
    );
  };
  const apply = (user: string, fields: Fields): unknown => applyFor({ user, revision: state.auth.revision }, fields);
  const addUser = (name: string, role: string): void => {
    apply("", { authUserAdd: AuthUserAddRequest.create({ name, hashedPassword }) });
    apply("", { authUserGrantRole: AuthUserGrantRoleRequest.create({ user: name, role }) });
  };
  for (const [name, permType] of [
    ["writer", PermissionType.WRITE],
    ["reader", PermissionType.READ],
  ] as const) {
    apply("", { authRoleAdd: AuthRoleAddRequest.create({ name }) });
    const perm = Permission.create({ permType, key: b });
    const authRoleGrantPermission = AuthRoleGrantPermissionRequest.create({ name, perm });
    apply("", { authRoleGrantPermission });
  }
  addUser("root", "root");
  addUser("ann", "writer");
  addUser("eve", "reader");
  apply("", { authEnable: AuthEnableRequest.create() });
  return { state, apply, applyFor };
}

const denied = { name: "EtcdError", kind: "PermissionDenied" };
const put = (fields: Partial<etcdserverpb.PutRequest> = {}) => PutRequest.create({ key: b, value: b, ...fields });
const inTxn = (operation: Partial<etcdserverpb.RequestOp>) =>
  TxnRequest.create({ success: [RequestOp.create(operation)] });

test("a write is rejected if its user lacks permission at its position in the log", async () => {
  const { state, apply, applyFor } = await start();
  apply("ann", { put: put() });
  assert.throws(() => apply("eve", { put: put() }), denied);
  assert.throws(() => apply("ann", { put: put({ key: Buffer.from("a") }) }), denied);
  assert.throws(() => applyFor({ user: "", revision: 0 }, { put: put() }), { kind: "UserEmpty" });
  const early = { user: "ann", revision: state.auth.revision - 1 };
  assert.throws(() => applyFor(early, { put: put() }), { kind: "AuthOldRevision" });
  assert.equal(state.store.currentRevision, 2);
});

test("requests for previous values need the permission to read them", async () => {
  const { apply } = await start();
  const deleteRange = (prevKv: boolean) => DeleteRangeRequest.create({ key: b, prevKv });
  assert.throws(() => apply("ann", { put: put({ prevKv: true }) }), denied);
  assert.throws(() => apply("ann", { deleteRange: deleteRange(true) }), denied);
  apply("ann", { deleteRange: deleteRange(false) });
});

test("a transaction needs the permissions of both branches, its comparisons and nested transactions", async () => {
  const { apply } = await start();
  const read = { requestRange: RangeRequest.create({ key: b }) };
  const write = { requestPut: put() };
  apply("ann", { txn: inTxn(write) });
  apply("eve", { txn: inTxn(read) });
  const failure = [RequestOp.create(write)];
  const compare = [Compare.create({ key: b })];
  const refused: [string, etcdserverpb.TxnRequest][] = [
    ["eve", inTxn(write)],
    ["ann", inTxn(read)],
    ["eve", TxnRequest.create({ failure })],
    ["ann", TxnRequest.create({ compare })],
    ["eve", inTxn({ requestTxn: inTxn(write) })],
    ["ann", inTxn({ requestTxn: inTxn({ requestTxn: inTxn(read) }) })],
    ["eve", inTxn({ requestDeleteRange: DeleteRangeRequest.create({ key: b }) })],
  ];
  for (const [user, txn] of refused) assert.throws(() => apply(user, { txn }), denied);
});

test("changing a lease needs the permission to write its keys", async () => {
  const { apply } = await start();
  apply("ann", { leaseGrant: LeaseGrantRequest.create({ id: 7n, ttl: 60n }) });
  apply("root", { put: put({ key: Buffer.from("a"), lease: 7n }) });
  const leaseRevoke = LeaseRevokeRequest.create({ id: 7n });
  assert.throws(() => apply("ann", { put: put({ lease: 7n }) }), denied);
  assert.throws(() => apply("ann", { leaseRevoke }), denied);
  apply("root", { leaseRevoke });
});

test("only root changes users", async () => {
  const { apply, state } = await start();
  const addition = { authUserAdd: AuthUserAddRequest.create({ name: "bob", hashedPassword }) };
  assert.throws(() => apply("ann", addition), denied);
  apply("root", addition);
  assert.deepEqual(state.auth.userNames(), ["ann", "bob", "eve", "root"]);
});

test("a token is valid from its entry until user deletion, a password change or disabling auth", async () => {
  const { apply, state } = await start();
  const letIn = (name: string, simpleToken: string) =>
    apply("", { authenticate: InternalAuthenticateRequest.create({ name, simpleToken }) });
  const owners = (): (string | undefined)[] =>
    ["a", "e", "r"].map((letters) => (state.tokens as SimpleTokens).userOf(letters));
  assert.equal(letIn("ann", "a"), 17);
  letIn("eve", "e");
  letIn("root", "r");
  assert.deepEqual(owners(), ["ann", "eve", "root"]);
  const change = AuthUserChangePasswordRequest.create({ name: "ann", hashedPassword });
  apply("root", { authUserChangePassword: change });
  apply("root", { authUserDelete: AuthUserDeleteRequest.create({ name: "eve" }) });
  assert.deepEqual(owners(), [undefined, undefined, "root"]);
  assert.throws(() => letIn("eve", "f"), { kind: "AuthFailed" });
  apply("root", { authDisable: AuthDisableRequest.create() });
  assert.deepEqual(owners(), [undefined, undefined, undefined]);
  assert.throws(() => letIn("ann", "g"), { kind: "AuthNotEnabled" });
});

test("a plain password from a 3.4 member is hashed before it is applied", () => {
  const of = (fields: Fields) => findPlaintextPassword(InternalRaftRequest.create(fields));
  const added = AuthUserAddRequest.create({ name: "ann", password: "x" });
  const changed = AuthUserChangePasswordRequest.create({ name: "ann", password: "y" });
  assert.equal(of({ authUserAdd: added }), "x");
  assert.equal(of({ authUserChangePassword: changed }), "y");
  assert.equal(of({ authUserAdd: { ...added, hashedPassword } }), undefined);
  const options = UserAddOptions.create({ noPassword: true });
  assert.equal(of({ authUserAdd: { ...added, options } }), undefined);
  assert.equal(of({ put: put() }), undefined);
  const hashed = withPasswordHash(InternalRaftRequest.create({ authUserAdd: added }), "aA==");
  assert.deepEqual(
    [hashed.authUserAdd?.password, hashed.authUserAdd?.hashedPassword, hashed.authUserAdd?.name],
    ["", "aA==", "ann"],
  );
});
