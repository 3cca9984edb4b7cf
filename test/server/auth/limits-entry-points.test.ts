// Goal: no kind of request and no entry point gets past a user's limits. Method: one member behind a proxy, and one
// user for each limit.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type ClientHttp2Stream, connect, type IncomingHttpHeaders } from "node:http2";
import { join } from "node:path";
import { test } from "node:test";
import {
  etcdserverpb,
  type MethodDescriptor,
  services,
  v3electionpb,
  v3lockpb,
} from "../../../src/wire/protobuf/index.ts";
import { startProxiedServer } from "../../proxy/reverse/support/proxied-server.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { framed, openGrpc } from "../../support/raw-grpc.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { buffers, startUsers, toVerdict } from "./support/users.ts";

const { PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { Put, Range, RangeStream, Txn } = services["etcdserverpb.KV"];
const { Lock } = services["v3lockpb.Lock"];
const { Campaign, Observe } = services["v3electionpb.Election"];

const limitsFile = `
default: { watches: 1, bytes-in-flight: 1KiB }
users:
  ann: { bytes-in-flight: none, prefixes: { a/: { bytes: 1MiB }, b/: { keys: 10 }, l/: { keys: 3 } } }
  cay: { bytes-in-flight: 1MiB }
`;
const large = Buffer.alloc(900_000);
const putOf = (key: string, value = Buffer.alloc(0)) => PutRequest.create({ key: Buffer.from(key), value });
const allowedIn = (verdicts: readonly string[]): number => verdicts.filter((verdict) => verdict === "allowed").length;

test("limits hold for every kind of request", async (t) => {
  const file = join(await temporaryDirectory(t), "limits.yml");
  await writeFile(file, limitsFile);
  const { server, proxy } = await startProxiedServer(t, "appliance", { args: ["--limits-file", file, "--enable-v2"] });
  const everything = [{ kind: "READWRITE", key: "\0", end: "\0" }] as const;
  const { client, as } = await startUsers(proxy.endpoint, { ann: everything, cay: everything });
  t.after(() => client.close());
  const [root, ann, cay] = [as("root"), as("ann"), as("cay")];

  await t.test("a branch that does not run frees no quota", async () => {
    await ann.request(Put, putOf("a/large", large));
    const request = TxnRequest.create({
      success: [RequestOp.create({ requestPut: putOf("a/more", large.subarray(100)) })],
      failure: [RequestOp.create({ requestPut: putOf("a/large") })],
    });
    assert.match(await ann.try(Txn, request), /bytes below "a\/"/);
  });

  await t.test("concurrent puts and locks see each other, and overwrites need no quota", async () => {
    const putAll = (keyOf: (n: number) => string) =>
      Promise.all(Array.from({ length: 200 }, (_, n) => ann.try(Put, putOf(keyOf(n)))));
    assert.equal(allowedIn(await putAll((n) => `b/${n % 5}`)), 200);
    assert.equal(allowedIn(await putAll((n) => `b/new${n}`)), 5);
    const lock = (n: number) => ann.try(Lock, v3lockpb.LockRequest.create({ name: Buffer.from(`l/${n}`) }));
    assert.equal(allowedIn(await Promise.all(Array.from({ length: 20 }, (_, n) => lock(n)))), 3);
  });

  for (const key of ["c/1", "c/2", "c/3"]) await root.request(Put, putOf(key, large));
  const one = RangeRequest.create(buffers({ key: "c/1" }));
  const all = RangeRequest.create(buffers({ key: "c/", end: "c0" }));
  const token = cay.options.metadata!.token!;
  /** Sends five requests in turn and reads none of the responses. @returns how many were accepted */
  const countUnread = async (send: (session: ReturnType<typeof connect>) => ClientHttp2Stream): Promise<number> => {
    const session = connect(`http://${server.endpoint}`, { settings: { initialWindowSize: 0 } });
    let accepted = 0;
    for (let n = 0; n < 5; n++) {
      const [head] = (await once(send(session), "response")) as [IncomingHttpHeaders];
      if (String(head[":status"]) === "200" && head["grpc-status"] === undefined) accepted++;
    }
    session.destroy();
    await eventually("the bytes are released", async () => (await cay.try(Range, one)) === "allowed");
    return accepted;
  };
  const overGrpc = <Request>(method: MethodDescriptor<Request, unknown>, request: Request) =>
    countUnread((session) => openGrpc(session, method.path, { token }).end(framed(method.request.encode(request))));

  await t.test("unread responses count, whatever their method", async () => {
    assert.equal(await overGrpc(Range, all), 0);
    assert.equal(await overGrpc(Range, one), 1);
    assert.equal(await overGrpc(RangeStream, all), 1);
    const head = { ":method": "POST", ":path": "/v3/kv/range", authorization: token };
    const body = JSON.stringify({ key: one.key.toString("base64") });
    assert.equal(
      await countUnread((session) =>
        session
          .request(head)
          .on("error", () => undefined)
          .end(body),
      ),
      1,
    );
  });

  await t.test("a client that reads gets a stream that is larger than its limit", async () => {
    assert.equal(toVerdict(await client.collect(RangeStream, all, cay.options)), "allowed");
  });

  await t.test("an observer of an election is a watch", async () => {
    const name = Buffer.from("election");
    await root.request(Campaign, v3electionpb.CampaignRequest.create({ name }));
    assert.equal(await overGrpc(Observe, v3electionpb.LeaderRequest.create({ name })), 1);
  });

  await t.test("the v2 API has limits too", async () => {
    const url = `${proxy.url}/v2/keys/k`;
    const put = (value: string) => fetch(url, { method: "PUT", body: new URLSearchParams({ value }) });
    const first = await fetch(`${url}?wait=true`);
    const second = await fetch(`${url}?wait=true`);
    assert.deepEqual([first.status, second.status], [200, 429]);
    assert.match(await (await put("v".repeat(2_000))).text(), /bytes-in-flight/);
    assert.equal((await put("v")).status, 201);
    await first.text();
    assert.equal((await fetch(`${url}?wait=true&waitIndex=1`)).status, 200);
  });
});
