// --experimental-leasing-prefix: proxies own keys and serve reads of them locally, alongside upstream proxies too. No
// read may miss a write.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import type { ServerKind } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startProxiedMember } from "./support/proxied-member.ts";
import { startSubProgram } from "./support/sub-program.ts";

const { DeleteRange, Put, Range, Txn } = services["etcdserverpb.KV"];
const { Lock, Unlock } = services["v3lockpb.Lock"];
const { PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

const leasing = ["--experimental-leasing-prefix", "_owners/"];

const write = (client: EtcdClient, key: string, value: string) =>
  client.request(Put, PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }));

async function read(client: EtcdClient, key: string): Promise<string | undefined> {
  const { kvs, header } = await client.request(Range, RangeRequest.create({ key: Buffer.from(key) }));
  assert.ok(kvs.every((kv) => kv.key.toString() === key && kv.modRevision <= header!.revision));
  return kvs[0]?.value.toString();
}

async function setUp(t: TestContext, others: readonly ServerKind[], flags: readonly string[] = []) {
  const first = await startProxiedMember(t, [...leasing, ...flags]);
  const cluster = ["--endpoints", first.member.endpoint, ...leasing, ...flags];
  const clients = others.map(async (kind) => {
    const { address } = await startSubProgram(t, "grpc-proxy", cluster, { kind });
    const client = new EtcdClient(address);
    t.after(() => client.close());
    return client;
  });
  /** Reads served without a request to a member. */
  const hits = async (): Promise<number> => {
    const page = await getText(`http://${first.address}/proxy/metrics`);
    return Number(/^etcd_grpc_proxy_cache_hits_total (\d+)/m.exec(page?.body ?? "")?.[1]);
  };
  /** Resolves when the first proxy serves reads of this key locally. */
  const owns = (key: string) =>
    eventually(`${key} is owned`, async () => {
      const before = await hits();
      await read(first.client, key);
      return (await hits()) > before;
    });
  return { ...first, hits, owns, clients: await Promise.all(clients) };
}

test("an owned key is read without a member, until another proxy changes it", async (t) => {
  const { client, clients, direct, owns } = await setUp(t, ["appliance"]);
  const [other] = clients as [EtcdClient];
  for (const [n, change] of [
    () => write(other, "k", "1"),
    () => {
      const range = { key: Buffer.from("a"), rangeEnd: Buffer.from("z") };
      return other.request(DeleteRange, etcdserverpb.DeleteRangeRequest.create(range));
    },
    () => {
      const requestPut = PutRequest.create({ key: Buffer.from("k"), value: Buffer.from("2") });
      const success = [RequestOp.create({ requestPut })];
      return other.request(Txn, TxnRequest.create({ success }));
    },
    () => write(client, "k", "3"),
  ].entries()) {
    await write(client, "k", "0");
    await owns("k");
    await change();
    assert.equal(await read(client, "k"), ["1", undefined, "2", "3"][n]);
  }
  // Locks are written by the members themselves.
  const { key } = await client.request(Lock, v3lockpb.LockRequest.create({ name: Buffer.from("l") }));
  assert.equal(await read(client, key.toString()), "");
  await client.request(Unlock, v3lockpb.UnlockRequest.create({ key }));
  assert.equal(await read(client, key.toString()), undefined);
  assert.equal(await read(direct, "k"), "3");
});

test("proxies of upstream etcd with the same prefix see each write, and their writes are seen", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { client, clients, owns } = await setUp(t, ["upstream", "appliance"], ["--namespace", "one/"]);
  const all = [client, ...clients];
  await write(client, "k", "0");
  await owns("k");
  // Each proxy reads first, so that it may own the key when another one writes.
  await Promise.all(
    Array.from({ length: 30 }, async (_, place) => {
      const key = `k${place}`;
      for (let n = 0; n < 6; n++) {
        const [reader, writer] = [all[(place + n) % 3]!, all[(place + 2 * n + 1) % 3]!];
        const before = n === 0 ? undefined : String(n - 1);
        assert.equal(await read(reader, key), before);
        await write(writer, key, String(n));
        assert.deepEqual(
          await Promise.all(all.map((one) => read(one, key))),
          all.map(() => String(n)),
        );
      }
    }),
  );
});

test("a proxy that is killed loses its keys with its lease, and one that stops releases them", async (t) => {
  const { member, client, direct, owns, process } = await setUp(t, []);
  const owners = async () => {
    const range = { key: Buffer.from("_owners/"), rangeEnd: Buffer.from("_owners0") };
    return (await direct.request(Range, RangeRequest.create(range))).kvs.length;
  };
  await write(client, "k", "0");
  await owns("k");
  assert.equal(await owners(), 1);
  await process.kill();
  const flags = ["--endpoints", member.endpoint, ...leasing];
  const next = await startSubProgram(t, "grpc-proxy", flags);
  const heir = new EtcdClient(next.address);
  t.after(() => heir.close());
  await write(heir, "k", "1");
  await eventually("the next proxy owns the key", async () => {
    assert.equal(await read(heir, "k"), "1");
    return (await owners()) === 1;
  });
  await next.process.stop();
  assert.equal(await owners(), 0);
});

test("an owned key needs a login once authentication is enabled", async (t) => {
  const { client, owns } = await setUp(t, []);
  const { UserAdd, UserGrantRole, AuthEnable } = services["etcdserverpb.Auth"];
  await client.request(UserAdd, UserAdd.request.create({ name: "root", password: "pw" }));
  await client.request(UserGrantRole, UserGrantRole.request.create({ user: "root", role: "root" }));
  await write(client, "k", "secret");
  await owns("k");
  await client.request(AuthEnable, AuthEnable.request.create());
  await assert.rejects(read(client, "k"), /user name is empty/);
});

test("keys are owned again after an attempt to enable authentication has failed", async (t) => {
  const { client, owns } = await setUp(t, []);
  const { AuthEnable } = services["etcdserverpb.Auth"];
  await write(client, "k", "v");
  await owns("k");
  await assert.rejects(client.request(AuthEnable, AuthEnable.request.create()), /root user does not exist/);
  await owns("k");
});
