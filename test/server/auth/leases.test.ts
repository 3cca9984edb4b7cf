// Goal: users may change a lease if they may write its keys, and see its keys if they may read them; the same applies
// to locks and elections, which are keys with leases. Method: as for permissions, each user sends requests about leases
// with each set of keys, also to upstream etcd.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services, v3electionpb, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { startUsers, toVerdict, type UserClient, type Users } from "./support/users.ts";

const {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseLeasesRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];
const Election = services["v3electionpb.Election"];
const { Lock, Unlock } = services["v3lockpb.Lock"];

const users: Users = {
  reader: [{ kind: "READ", key: "a", end: "c" }],
  writer: [{ kind: "WRITE", key: "a", end: "c" }],
  both: [{ kind: "READWRITE", key: "a", end: "c" }],
  one: [{ kind: "READWRITE", key: "a" }],
  none: [],
};
const keySets: readonly (readonly string[])[] = [[], ["a"], ["a", "b"], ["a", "c"]];

type Served = Awaited<ReturnType<typeof startUsers>>;
type Attempt = (user: UserClient, id: bigint) => Promise<string>;

const putWith = (id: bigint) => PutRequest.create({ key: Buffer.from("a"), lease: id });
const attempts: Readonly<Record<string, Attempt>> = {
  "time to live": (user, id) => user.try(Lease.LeaseTimeToLive, LeaseTimeToLiveRequest.create({ id })),
  "its keys": (user, id) => user.try(Lease.LeaseTimeToLive, LeaseTimeToLiveRequest.create({ id, keys: true })),
  "a renewal": async (user, id) =>
    toVerdict(await user.exchange(Lease.LeaseKeepAlive, LeaseKeepAliveRequest.create({ id }))),
  "all leases": (user) => user.try(Lease.LeaseLeases, LeaseLeasesRequest.create()),
  "one more key": (user, id) => user.try(KV.Put, putWith(id)),
  "one more key in a transaction": (user, id) => {
    const success = [RequestOp.create({ requestPut: putWith(id) })];
    return user.try(KV.Txn, TxnRequest.create({ success }));
  },
  "its end": (user, id) => user.try(Lease.LeaseRevoke, LeaseRevokeRequest.create({ id })),
};
const writing = new Set(["a renewal", "one more key", "one more key in a transaction", "its end"]);
const reading = new Set(["its keys", "all leases"]);

async function startBoth(t: TestContext) {
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const served = await onBoth(pair, ({ endpoint }) => startUsers(endpoint, users));
  t.after(() => {
    for (const { client } of Object.values(served)) client.close();
  });
  return async <Result>(work: (side: Served) => Promise<Result>) => {
    const [subject, upstream] = await Promise.all([work(served.subject), work(served.upstream)]);
    return { subject, upstream };
  };
}

test("permissions for a lease follow from its keys", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const both = await startBoth(t);
  let id = 1n;
  for (const keys of keySets) {
    for (const [name, grants] of Object.entries(users)) {
      for (const [what, attempt] of Object.entries(attempts)) {
        id++;
        const { subject, upstream } = await both(async ({ as }) => {
          const root = as("root");
          await root.request(Lease.LeaseGrant, LeaseGrantRequest.create({ id, ttl: 1_000n }));
          for (const key of keys) {
            await root.request(KV.Put, PutRequest.create({ key: Buffer.from(key), lease: id }));
          }
          const verdict = await attempt(as(name), id);
          await root.try(Lease.LeaseRevoke, LeaseRevokeRequest.create({ id }));
          return verdict;
        });
        const text = `${name} asks for ${what} of a lease with the keys ${keys}`;
        const mayAll = (kinds: readonly string[], wanted: readonly string[]): boolean =>
          wanted.every((key) =>
            grants.some((grant) => kinds.includes(grant.kind) && key >= "a" && key < (grant.end ?? "b")),
          );
        const touched = what.startsWith("one more") ? [...keys, "a"] : keys;
        const allowed =
          (!writing.has(what) || mayAll(["WRITE", "READWRITE"], touched)) &&
          (!reading.has(what) || mayAll(["READ", "READWRITE"], touched));
        assert.equal(subject === "allowed", allowed, `${text}: ${subject}`);
        if (upstreamMinor() >= 5) assert.equal(subject, upstream, text);
      }
    }
  }
});

test("locks and elections need the permission to write below their names", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const both = await startBoth(t);
  let lease = 1n;
  for (const user of Object.keys(users)) {
    for (const text of ["a", "b", "c"]) {
      lease++;
      const name = Buffer.from(text);
      const { subject, upstream } = await both(async ({ as }) => {
        const client = as(user);
        await as("root").request(Lease.LeaseGrant, LeaseGrantRequest.create({ id: lease, ttl: 1_000n }));
        const key = Buffer.from(`${text}/${lease.toString(16)}`);
        const leader = v3electionpb.LeaderKey.create({ name, key, lease, rev: 1n });
        const verdicts = [
          await client.try(Lock, v3lockpb.LockRequest.create({ name, lease })),
          await client.try(Unlock, v3lockpb.UnlockRequest.create({ key })),
          await client.try(Election.Campaign, v3electionpb.CampaignRequest.create({ name, lease })),
          await client.try(Election.Leader, v3electionpb.LeaderRequest.create({ name })),
          await client.try(Election.Proclaim, v3electionpb.ProclaimRequest.create({ leader })),
          await client.try(Election.Resign, v3electionpb.ResignRequest.create({ leader })),
        ];
        await as("root").request(Lease.LeaseRevoke, LeaseRevokeRequest.create({ id: lease }));
        return verdicts;
      });
      const [locked, unlocked] = subject;
      const mayBoth = user === "both" && text !== "c";
      assert.equal(locked === "allowed", mayBoth, `${user} locks ${text}: ${locked}`);
      const mayWrite = mayBoth || (user === "writer" && text !== "c");
      assert.equal(unlocked === "allowed", mayWrite, `${user} unlocks ${text}: ${unlocked}`);
      assert.deepEqual(subject, upstream, `${user} and the name ${text}`);
    }
  }
});
