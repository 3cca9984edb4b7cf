import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingHttpHeaders } from "node:http";
import { type AddressInfo, createServer as createListener, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdVersion } from "../../platform/config/index.ts";
import { runIn } from "../../platform/config/testing/resolve-in-test.ts";
import { Log, Metrics, RealClock } from "../../platform/host/index.ts";
import { restoreNotePath } from "../../store/datadir/layout/index.ts";
import type { PeerHandler } from "../peer/index.ts";
import { openMemberTls } from "../process/index.ts";
import { connectPeers } from "./connect-peers.ts";
import type { Listeners } from "./listeners.ts";
import { MovedMembers } from "./moved-members.ts";

const identity = { memberId: 0xa1n, clusterId: 0xc1n };

async function urlOf(t: TestContext, server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A member whose peer port is a listener of the test. */
async function connect(t: TestContext, moved?: MovedMembers) {
  const dataDir = await mkdtemp(join(tmpdir(), "etcd-peers-"));
  t.after(() => rm(dataDir, { recursive: true }));
  const resolution = await runIn({
    argv: ["--initial-advertise-peer-urls=http://a.test:2380,http://b.test:2380", `--data-dir=${dataDir}`],
  });
  let accept: (socket: Socket) => void = () => assert.fail("the listener is not open");
  const doors = {
    servePeers(take: typeof accept) {
      accept = take;
    },
  } as unknown as Listeners;
  const clock = new RealClock();
  const log = new Log({ clock, outputs: ["/dev/null"] });
  const metrics = new Metrics();
  const handler = {
    membersJson: () => '[{"id":161}]',
    clusterVersion: () => "3.5.0",
    serverVersion: () => "3.5.0",
    storageVersion: () => "3.5.0",
    state: () => ({ member: "a1", leader: "0", lastTerm: 2, lastIndex: 7, revision: 5 }),
    downgradeEnabled: () => assert.fail("a bug"),
    unreachable() {},
    interrupted() {},
    gone() {},
  } as unknown as PeerHandler;
  const logger = log.logger("tls");
  const tls = await openMemberTls(resolution, { clock, logger, metrics: metrics.etcd });
  t.after(() => tls.stop());
  const deps = { clock, log, metrics, listeners: doors, tls, moved };
  const transport = connectPeers(resolution.settings, deps)(identity, handler);
  t.after(async () => {
    await transport.stop();
    await log.close();
  });
  const url = await urlOf(
    t,
    createListener((socket) => accept(socket)),
  );
  return { transport, metrics, url, dataDir };
}

test("requests at the peer port return the member's data and its cluster's ID", async (t) => {
  const { url } = await connect(t);
  const members = await fetch(`${url}/members`);
  assert.equal(members.headers.get("x-etcd-cluster-id"), "c1");
  assert.deepEqual(await members.json(), [{ id: 161 }]);
  const version = await (await fetch(`${url}/version`)).json();
  assert.deepEqual(version, { etcdserver: "3.5.0", etcdcluster: "3.5.0", storage: "3.5.0", appliance: etcdVersion });
});

test("an unexpected exception at the peer port fails its request and is counted", async (t) => {
  const { url, metrics } = await connect(t);
  assert.equal((await fetch(`${url}/downgrade/enabled`)).status, 500);
  assert.equal(metrics.etcd.etcd_server_internal_errors_total.value, 1);
  assert.equal((await fetch(`${url}/version`)).status, 200);
});

test("a member reports its data and the snapshot it was restored from", async (t) => {
  const { url, dataDir } = await connect(t);
  const state = async () => (await fetch(`${url}/appliance/state`)).json();
  const reported = { member: "a1", leader: "0", lastTerm: 2, lastIndex: 7, revision: 5 };
  const has = { ...reported, candidates: [] };
  assert.deepEqual(await state(), has);
  const note = restoreNotePath(dataDir);
  await mkdir(dirname(note));
  await writeFile(note, '{"revision":3}');
  assert.deepEqual(await state(), { ...has, restored: { revision: 3 } });
});

test("a member that has moved is dialled at its new URL", async (t) => {
  const asked = Promise.withResolvers<void>();
  const other = await urlOf(
    t,
    createServer((_, response) => {
      asked.resolve();
      response.writeHead(404).end();
    }),
  );
  const recorded = ["http://gone.test:2380"];
  const moved = new MovedMembers("", { a2: { from: recorded, to: [other] } });
  const { transport } = await connect(t, moved);
  transport.setMember(0xa2n, recorded);
  await asked.promise;
});

test("a dialled member learns this member's ID, version and URLs, and is counted", async (t) => {
  const { transport, metrics } = await connect(t);
  const asked = Promise.withResolvers<IncomingHttpHeaders>();
  const other = createServer((request, response) => {
    if (request.url?.startsWith("/raft/stream")) asked.resolve(request.headers);
    response.writeHead(404).end();
  });
  transport.setMember(0xa2n, [await urlOf(t, other)]);
  const headers = await asked.promise;
  assert.equal(headers["x-server-from"], "a1");
  assert.equal(headers["x-etcd-cluster-id"], "c1");
  assert.equal(headers["x-server-version"], etcdVersion);
  assert.equal(headers["x-peerurls"], "http://a.test:2380,http://b.test:2380");
  const { text } = await metrics.scrape();
  assert.ok(text.includes('etcd_network_known_peers{Local="a1",Remote="a2"} 1'));
});
