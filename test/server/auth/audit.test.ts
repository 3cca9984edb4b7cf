// Goal: the audit log contains every request with its user, and no secrets. Method: send requests by gRPC and as JSON,
// and read the lines in the file.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startUsers, type Users } from "./support/users.ts";

const { PutRequest, RequestOp, TxnRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { Defragment } = services["etcdserverpb.Maintenance"];

type Line = Readonly<Record<string, unknown>>;

async function start(t: TestContext, users: Users) {
  const file = join(await temporaryDirectory(t), "audit.log");
  const server = await TestServer.start("appliance", ["--audit-log", file]);
  t.after(() => server.stop());
  const served = await startUsers(server.endpoint, users);
  t.after(() => served.client.close());
  /** All lines, once one of them contains this path. */
  const linesWith = async (path: string): Promise<readonly Line[]> => {
    for (;;) {
      const text = await readFile(file, "utf8");
      const lines = text.split("\n").slice(0, -1);
      if (lines.some((line) => line.includes(path))) return lines.map((line) => JSON.parse(line));
    }
  };
  return { ...served, server, file, linesWith };
}

test("each request has a line with its user, by gRPC and as JSON", async (t) => {
  const { as, server, file, linesWith } = await start(t, { ann: [{ kind: "READWRITE", key: "a" }] });
  const ann = as("ann");
  const put = (key: string) => PutRequest.create({ key: Buffer.from(key), value: Buffer.from("Sesame") });
  const { header } = await ann.request(KV.Put, put("a"));
  assert.match(await ann.try(KV.Put, put("b")), /permission denied/);
  assert.match(await ann.try(Defragment, etcdserverpb.DefragmentRequest.create()), /permission denied/);
  const createRequest = WatchCreateRequest.create({ key: Buffer.from("a") });
  await ann.exchange(Watch, WatchRequest.create({ createRequest }));
  const { token } = ann.options.metadata as { readonly token: string };
  const range = await fetch(`http://${server.endpoint}/v3/kv/range`, {
    method: "POST",
    headers: { authorization: token },
    body: JSON.stringify({ key: "YQ==" }),
  });
  assert.equal(range.status, 200);
  await ann.request(MemberList, etcdserverpb.MemberListRequest.create());
  const lines = await linesWith(MemberList.path);
  const shown = lines
    .filter(({ user }) => user === "ann")
    .map(({ method, keys, outcome, wrote, revision }) => ({
      method,
      keys,
      outcome,
      wrote,
      revision: wrote ? revision : undefined,
    }));
  const none = { keys: undefined, wrote: undefined, revision: undefined };
  const a = [{ key: "a" }];
  const { revision } = header!;
  assert.deepEqual(
    shown.filter(({ method, keys }) => method !== Watch.path || keys !== undefined),
    [
      { method: KV.Put.path, keys: a, outcome: "OK", wrote: true, revision },
      { ...none, method: KV.Put.path, keys: [{ key: "b" }], outcome: "PermissionDenied" },
      { ...none, method: Defragment.path, outcome: "PermissionDenied" },
      { ...none, method: Watch.path, keys: a, outcome: "OK" },
      { ...none, method: KV.Range.path, keys: a, outcome: "OK" },
      { ...none, method: MemberList.path, outcome: "OK" },
    ],
  );
  const text = await readFile(file, "utf8");
  for (const secret of ["Sesame", token, token.split(".")[0]!]) assert.ok(!text.includes(secret));
});

test("a blocked output delays no requests, and dropped lines are counted", async (t) => {
  const server = await TestServer.start("appliance", ["--audit-log", "stderr"]);
  t.after(() => server.stop());
  server.stallLog();
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  const lost = async (): Promise<number> => {
    const text = await (await fetch(`http://${server.endpoint}/metrics`)).text();
    return Number(/^etcd_server_audit_lines_lost_total (\d+)$/m.exec(text)?.[1]);
  };
  // Each causes a line of 4 KiB.
  const puts = Array.from({ length: 16 }, (_, n) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.alloc(250, String.fromCharCode(97 + n)) }) }),
  );
  while ((await lost()) === 0) {
    const txns = Array.from({ length: 100 }, () => client.request(KV.Txn, TxnRequest.create({ success: puts })));
    await Promise.all(txns);
  }
});
