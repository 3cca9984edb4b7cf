// go-zero replaces its endpoints with the member list every minute, and has no setting to prevent that.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { RsaCa } from "../../src/client/core/testing/certificates.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { ProxyProcess } from "../proxy/reverse/support/proxy-process.ts";
import { freeAddress, loopbackHost } from "../support/addresses.ts";
import { buildGo } from "../support/build-go.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { goneOn, grant, put } from "../support/cluster/requests.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { requireUpstream } from "../support/upstream.ts";

const { Range } = services["etcdserverpb.KV"];
const registrationTtlSeconds = 10;

test("go-zero stays registered through a plain-text proxy after its endpoint sync and a proxy restart", async (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  const directory = await temporaryDirectory(t);
  const program = join(directory, "go-zero");
  await buildGo(join(import.meta.dirname, "go-zero"), program);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const tls = {
    caFile: ca.caFile,
    ...(await ca.issue("host", { dns: ["localhost"], ip: ["127.0.0.1", loopbackHost] })),
  };
  const cluster = await Cluster.start({ members: Array(3).fill({ kind: "appliance", tls }) });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const endpoint = await freeAddress();
  const files = [`--trusted-ca-file=${tls.caFile}`, `--cert-file=${tls.cert}`, `--key-file=${tls.key}`];
  const args = [`--proxy-endpoints=${member.clientUrl}`, `--advertise-client-urls=http://${endpoint}`, ...files];
  const proxy = await ProxyProcess.start({ endpoint, args });
  t.after(() => proxy.dispose());
  const service = new EtcdProcess([program, endpoint, "orders", "first"], { env: { ETCD_CLIENT_DEBUG: "debug" } });
  t.after(() => service.kill());
  const logs = async (pattern: RegExp) => {
    const waiting = { from: 0, withinMs: 120_000, isOver: () => !service.isRunning };
    assert.ok(await service.log.shows(pattern, waiting), `expected ${pattern}:\n${service.log.tail}`);
  };
  const range = etcdserverpb.RangeRequest.create({ key: Buffer.from("orders/"), rangeEnd: Buffer.from("orders0") });
  const readRegistration = async () => (await member.client.request(Range, range)).kvs[0];
  const registration = await eventually("the service is registered", readRegistration);
  await logs(/set etcd endpoints by autoSync/);

  await proxy.stop();
  proxy.run();
  await proxy.ready();
  // Without renewals, the registration would expire before this key.
  await put(member, ["marker", ""], { lease: await grant(member, registrationTtlSeconds + 1) });
  await goneOn(member, "marker");
  assert.deepEqual(await readRegistration(), registration);
  await put(member, ["orders/second", "second"]);
  await logs(/instances: \[first second\]/);
});
