import assert from "node:assert/strict";
import { test } from "node:test";
import { type Incarnation, Machine, passTimeUntil, startIncarnation } from "../../../test/sim/member-incarnation.ts";
import { anonymous } from "../../store/auth/index.ts";
import { authpb, etcdserverpb } from "../../wire/protobuf/index.ts";
import { extractCredentials, identify } from "./call-credentials.ts";
import { openCall } from "./testing/open-call.ts";

const { AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest, PutRequest } = etcdserverpb;

/** A call from a client whose certificate has this CN. */
function callOf(commonName: string | undefined, headers: Readonly<Record<string, string>> = {}) {
  const call = openCall(headers);
  return { ...call, peer: { ...call.peer, commonNames: commonName === undefined ? [] : [commonName] } };
}

test("a token is accepted as gRPC clients send it, and as clients of the JSON gateway do", () => {
  const tokenOf = (headers: Readonly<Record<string, string>>) => extractCredentials(openCall(headers)).token;
  assert.equal(tokenOf({ token: "a.1", authorization: "b.2" }), "a.1");
  assert.equal(tokenOf({ authorization: "b.2" }), "b.2");
  assert.equal(tokenOf({ authorization: "Bearer b.2" }), "b.2");
  assert.equal(tokenOf({}), undefined);
});

test("a client without a token is the user named in its certificate, except behind a JSON gateway", async (t) => {
  const incarnation = (await startIncarnation(new Machine(1))) as Incarnation;
  t.after(() => passTimeUntil(incarnation.clock, incarnation.stop()));
  const { member } = incarnation;
  const options = authpb.UserAddOptions.create({ noPassword: true });
  await member.users.add(AuthUserAddRequest.create({ name: "root", options }), anonymous);
  const authUserGrantRole = AuthUserGrantRoleRequest.create({ user: "root", role: "root" });
  await member.users.change({ authUserGrantRole }, anonymous);
  await member.users.change({ authEnable: AuthEnableRequest.create() }, anonymous);
  const put = async (call: ReturnType<typeof callOf>) =>
    member.kv.put(PutRequest.create({ key: Buffer.from("a") }), identify(member, call));
  await put(callOf("root"));
  await assert.rejects(put(callOf("ann")), { kind: "PermissionDenied" });
  await assert.rejects(put(callOf(undefined)), { kind: "UserEmpty" });
  await assert.rejects(put(callOf("root", { token: "abc.1" })), { kind: "InvalidAuthToken" });
  const throughGateway = { "grpcgateway-accept": "application/json" };
  await assert.rejects(put(callOf("root", throughGateway)), { kind: "UserEmpty" });
});
