// Goal: clients of `etcd grpc-proxy` get nothing from its certificate, and cannot break the watches that they share
// with others.
import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { addUsers, toVerdict, UserClient } from "../../server/auth/support/users.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startProxiedMember } from "./support/proxied-member.ts";
import { startSubProgram } from "./support/sub-program.ts";
import { WatchingClient } from "./support/watching.ts";

const { AuthEnableRequest, PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range, RangeStream } = services["etcdserverpb.KV"];
const { AuthEnable } = services["etcdserverpb.Auth"];
const key = Buffer.from("k");

for (const kind of ["appliance", "upstream"] as const) {
  test(`clients do not become root when the proxy's certificate is replaced by root's (member: ${kind})`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const directory = await temporaryDirectory(t);
    const ca = new RsaCa(directory);
    await ca.writeCa();
    const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
    const [root, own] = [await ca.issue("root", {}), await ca.issue("", {})];
    const member = await startTlsServer(kind, { ca, server, client: root, directory });
    t.after(() => member.stop());
    const admin = new EtcdClient(member.endpoint, { caFile: ca.caFile, ...root });
    t.after(() => admin.close());
    await addUsers(new UserClient(admin), { root: [] });
    await admin.request(AuthEnable, AuthEnableRequest.create());
    const proxy = await startSubProgram(t, "grpc-proxy", [
      "--endpoints",
      `https://${member.endpoint}`,
      "--cacert",
      ca.caFile,
      "--cert",
      own.cert,
      "--key",
      own.key,
    ]);

    // The proxy has not connected yet, so its first connections use the new files.
    await copyFile(root.cert, own.cert);
    await copyFile(root.key, own.key);
    const client = new EtcdClient(proxy.address);
    t.after(() => client.close());
    const range = RangeRequest.create({ key });
    assert.equal(toVerdict(await admin.call(Range, range)), "allowed");
    assert.match(toVerdict(await client.call(Range, range)), /user name is empty/);
    const watching = new WatchingClient(client);
    t.after(() => watching.close());
    watching.create({ key });
    assert.equal((await watching.created()).canceled, true);
    if (kind === "upstream") return;
    assert.match(toVerdict(await client.collect(RangeStream, range)), /user name is empty/);
    const logged = proxy.process.log.shows(/non empty Common Name \(root\)/);
    proxy.process.child.kill("SIGHUP");
    assert.ok(await logged);
  });
}

test("a watch that the member rejects ends only its own client's stream", async (t) => {
  const { client, direct } = await startProxiedMember(t);
  const [bystander, oversized, distant] = [1, 2, 3].map(() => new WatchingClient(client)) as [
    WatchingClient,
    WatchingClient,
    WatchingClient,
  ];
  t.after(() => {
    for (const watching of [bystander, oversized, distant]) watching.close();
  });
  bystander.create({ key });
  await bystander.created();
  oversized.create({ key: Buffer.alloc(3_000_000, "k") });
  await assert.rejects(oversized.created(), /RESOURCE_EXHAUSTED/);
  distant.create({ key, startRevision: 2n ** 63n - 1n });
  assert.equal((await distant.created()).canceled, false);

  // A large watch that the member accepts works, and gets progress notifications.
  const large = new WatchingClient(client);
  t.after(() => large.close());
  large.create({ key, rangeEnd: Buffer.alloc(100_000, "z") });
  await large.created();
  await direct.request(Put, PutRequest.create({ key }));
  await Promise.all([bystander.reached(2), large.reached(2)]);
  large.requestProgress();
  await large.answer(({ watchId }) => watchId === -1n);
  assert.deepEqual(distant.revisions(), []);
});
