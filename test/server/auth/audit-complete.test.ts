// Goal: the audit log has a line for each request, also one that never reaches its method, and names the writer of each
// revision.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { constants } from "node:http2";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Writers } from "../../../src/admin/history/writers.ts";
import { etcdserverpb, services, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { connectHttp2, framed, grpcStatus, openGrpc } from "../../support/raw-grpc.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startUsers } from "./support/users.ts";

const { LeaseGrantRequest, LeaseRevokeRequest, PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
const { Lock, Unlock } = services["v3lockpb.Lock"];

async function setUp(t: TestContext) {
  const path = join(await temporaryDirectory(t), "audit.log");
  const server = await TestServer.start("appliance", ["--audit-log", path]);
  t.after(() => server.stop());
  const everything = [{ kind: "READWRITE", key: "\0", end: "\0" }] as const;
  const { client, as } = await startUsers(server.endpoint, { ann: everything, bob: everything });
  t.after(() => client.close());
  const token = as("ann").options.metadata!.token!;
  const session = connectHttp2(t, server.endpoint);
  /** All lines of requests that have ended. */
  const readLog = async (): Promise<string[]> => {
    await as("root").request(Range, RangeRequest.create({ key: Buffer.from("last request") }));
    await eventually("the last line is written", async () => (await readFile(path, "utf8")).includes("last request"));
    return (await readFile(path, "utf8")).trim().split("\n");
  };
  return { server, as, token, session, readLog };
}

test("requests that fail before their method runs get one line each", async (t) => {
  const { server, token, session, readLog } = await setUp(t);
  const empty = framed(Buffer.alloc(0));
  await grpcStatus(openGrpc(session, "/etcdserverpb.KV/Nope", { token }), empty);
  await grpcStatus(openGrpc(session, Put.path, { token, "grpc-timeout": "soon" }), empty);
  const json = (path: string, init: RequestInit) =>
    fetch(`http://${server.endpoint}${path}`, { headers: { authorization: token }, ...init }).then((response) =>
      response.text(),
    );
  await json("/v3/kv/put", { method: "POST", body: "{" });
  await json("/v3/kv/put", { method: "GET" });
  await json("/v3/nope", { method: "POST" });
  await json("/v3/kv/put", { method: "POST", body: "{}" });
  const lines = (await readLog()).map((line) => JSON.parse(line)).filter(({ user }) => user === "ann");
  assert.deepEqual(
    lines.map(({ method, outcome }) => `${method} ${outcome}`),
    [
      "/etcdserverpb.KV/Nope Unimplemented",
      `${Put.path} Internal`,
      `${Put.path} InvalidArgument`,
      `${Put.path} Unimplemented`,
      "/v3/nope NotFound",
      `${Put.path} InvalidArgument`,
    ],
  );
});

test("a revision belongs to the request that created it, even if its client left, and to no other", async (t) => {
  const { as, token, session, readLog } = await setUp(t);
  const [ann, bob] = [as("ann"), as("bob")];
  const key = Buffer.from("k");
  const reached = (revision: number) =>
    eventually(
      `revision ${revision}`,
      async () => (await bob.request(Range, RangeRequest.create({ key }))).header?.revision === revision,
    );
  const abandoned = openGrpc(session, Put.path, { token });
  abandoned.end(framed(PutRequest.encode(PutRequest.create({ key }))), () => abandoned.close(constants.NGHTTP2_CANCEL));
  await reached(2);

  // Bob holds a lock (3). Ann queues for it (4) and cancels (5).
  for (const id of [1n, 2n, 3n]) await bob.request(LeaseGrant, LeaseGrantRequest.create({ id, ttl: 600n }));
  await bob.request(Lock, v3lockpb.LockRequest.create({ name: key, lease: 1n }));
  const waiting = openGrpc(session, Lock.path, { token });
  waiting.end(framed(Lock.request.encode(v3lockpb.LockRequest.create({ name: key, lease: 2n }))));
  await reached(4);
  waiting.close(constants.NGHTTP2_CANCEL);
  await reached(5);

  // Bob's revocation deletes his key (6). Ann's requests return that revision, but delete nothing.
  await bob.request(LeaseRevoke, LeaseRevokeRequest.create({ id: 1n }));
  await ann.request(Unlock, v3lockpb.UnlockRequest.create({ key: Buffer.from("none") }));
  await ann.request(LeaseRevoke, LeaseRevokeRequest.create({ id: 3n }));

  const changes = [2, 3, 4, 5, 6].map((revision) => ({ revision, type: revision < 5 ? "PUT" : "DELETE" }) as const);
  const writers = new Writers(changes);
  // Backwards, so that a wrong candidate would be read first.
  for (const line of (await readLog()).reverse()) writers.read(line);
  assert.deepEqual(
    changes.map((change) => writers.of(change)?.user),
    ["ann", "bob", "ann", "ann", "bob"],
  );
});

test("a write belongs to its user even if its response is too large to be sent", async (t) => {
  const { as, readLog } = await setUp(t);
  const { RequestOp, TxnRequest } = etcdserverpb;
  const key = Buffer.from("large");
  await as("bob").request(Put, PutRequest.create({ key, value: Buffer.alloc(1 << 20) }));
  const repeat = (operation: etcdserverpb.RequestOp) => Array(20).fill(operation);
  const get = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
  const gets = RequestOp.create({ requestTxn: TxnRequest.create({ success: repeat(get) }) });
  const write = RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from("k") }) });
  const request = TxnRequest.create({ success: [...repeat(gets), write] });
  await assert.rejects(as("ann").request(Txn, request), /request was applied/);
  const change = { revision: 3, type: "PUT" } as const;
  const writers = new Writers([change]);
  for (const line of await readLog()) writers.read(line);
  assert.equal(writers.of(change)?.user, "ann");
});
