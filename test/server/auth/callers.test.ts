// Goal: no request is executed without a check of its user. Method: every request of the API is sent without a user,
// with a wrong token, by a user without permissions, by one with some, and by root; upstream etcd must respond to each
// of them in the same way. A call that skips the check, as in CVE-2026-33413, fails here.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  etcdserverpb,
  type MethodDescriptor,
  methods,
  v3electionpb,
  v3lockpb,
} from "../../../src/wire/protobuf/index.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { startUsers, toVerdict, UserClient, type Verdict } from "./support/users.ts";

const {
  AuthRoleAddRequest,
  AuthRoleGetRequest,
  AuthUserAddRequest,
  AuthUserGetRequest,
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  MemberAddRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
} = etcdserverpb;
const { CampaignRequest, LeaderKey, LeaderRequest, ProclaimRequest, ResignRequest } = v3electionpb;

const key = Buffer.from("k");
const leader = LeaderKey.create({ name: key, key, rev: 1n, lease: 9n });
/** Requests that make no sense when empty. Where they are allowed they do no harm. */
const requests: Readonly<Record<string, unknown>> = {
  Range: RangeRequest.create({ key }),
  RangeStream: RangeRequest.create({ key }),
  Put: PutRequest.create({ key }),
  DeleteRange: DeleteRangeRequest.create({ key }),
  Txn: TxnRequest.create({ success: [RequestOp.create({ requestPut: PutRequest.create({ key }) })] }),
  Compact: CompactionRequest.create({ revision: 1n }),
  Watch: WatchRequest.create({ createRequest: WatchCreateRequest.create({ key }) }),
  LeaseGrant: LeaseGrantRequest.create({ ttl: 100n, id: 77n }),
  LeaseRevoke: LeaseRevokeRequest.create({ id: 5n }),
  MemberAdd: MemberAddRequest.create({ peerUrls: ["http://localhost:2380"] }),
  UserAdd: AuthUserAddRequest.create({ name: "plain", password: "x" }),
  UserGet: AuthUserGetRequest.create({ name: "plain" }),
  RoleAdd: AuthRoleAddRequest.create({ name: "plain" }),
  RoleGet: AuthRoleGetRequest.create({ role: "plain" }),
  Lock: v3lockpb.LockRequest.create({ name: key, lease: 9n }),
  Unlock: v3lockpb.UnlockRequest.create({ key }),
  Campaign: CampaignRequest.create({ name: key, lease: 9n }),
  Leader: LeaderRequest.create({ name: key }),
  Observe: LeaderRequest.create({ name: key }),
  Proclaim: ProclaimRequest.create({ leader }),
  Resign: ResignRequest.create({ leader }),
};

/** The only requests that need no user. */
const forEverybody = new Set([
  "/etcdserverpb.Auth/AuthStatus",
  "/etcdserverpb.Auth/Authenticate",
  "/grpc.health.v1.Health/Check",
  "/grpc.health.v1.Health/List",
  "/grpc.health.v1.Health/Watch",
]);

/** Upstream etcd ends it without a message, which clients interpret as the end of the election. */
const silentWhenRejected = "/v3electionpb.Election/Observe";
/** It waits for a leader for ever. */
const waits = new Set([`${silentWhenRejected} some`, `${silentWhenRejected} root`]);

async function send(user: UserClient, method: MethodDescriptor): Promise<Verdict> {
  const request = requests[method.name] ?? method.request.decode(Buffer.alloc(0));
  const { client, options } = user;
  if (method.requestStream) {
    const outcome = await client.exchange(method, request, options);
    const { cancelReason = "" } = outcome.kind === "answered" ? (outcome.response as { cancelReason?: string }) : {};
    return cancelReason === "" ? toVerdict(outcome) : cancelReason;
  }
  return method.responseStream ? toVerdict(await client.collect(method, request, options)) : user.try(method, request);
}

/** Not by root, who would disable authentication; nor by anybody if the response is an endless stream. */
const isCalledBy = (caller: string, { path, name }: MethodDescriptor): boolean =>
  !waits.has(`${path} ${caller}`) &&
  path !== "/grpc.health.v1.Health/Watch" &&
  !(name === "AuthDisable" && caller === "root");

test("only a few requests need no user, and every caller gets the response of upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const some = [{ kind: "READWRITE", key: "k", end: "l" }] as const;
  const served = await onBoth(pair, ({ endpoint }) => startUsers(endpoint, { plain: [], some }));
  t.after(() => {
    for (const { client } of Object.values(served)) client.close();
  });
  // Releases before 2026 allow some of them, and 3.7 reports to anyone whether authentication is enabled.
  const isComparable = upstreamMinor() >= 7;
  for (const method of methods) {
    for (const caller of ["nobody", "wrong", "plain", "some", "root"]) {
      if (!isCalledBy(caller, method)) continue;
      const sendTo = ({ client, nobody, as }: (typeof served)["subject"]): Promise<Verdict> => {
        const user = { nobody, wrong: new UserClient(client, "abcdefghijklmnop.5") }[caller];
        return send(user ?? as(caller), method);
      };
      const [subject, upstream] = await Promise.all([
        sendTo(served.subject),
        isComparable ? sendTo(served.upstream) : undefined,
      ]);
      const text = `${method.path} by ${caller}`;
      if (caller === "nobody" && !forEverybody.has(method.path)) {
        assert.match(subject, /etcdserver: user name is empty$/, text);
      }
      if (upstream === undefined || method.path === silentWhenRejected) continue;
      assert.equal(subject, upstream, text);
    }
  }
});
