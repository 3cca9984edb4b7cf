// Where `etcdctl console` goes when its endpoint fails, and where it must not.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { createServer as createSecureServer, type TlsOptions } from "node:tls";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import type { ConsoleHealth, ConsoleMembers } from "../../../src/console/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { startProxy } from "../../support/cluster/proxy.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { addUsers } from "../page/accounts.ts";
import { startMember } from "../page/served-page.ts";
import { base64, type ConsoleAddress, startConsole } from "./console-program.ts";

const range = { body: { key: base64("/team/a") } };

async function open(t: TestContext, args: readonly string[]): Promise<ConsoleAddress> {
  const { page, interrupt } = await startConsole(args);
  t.after(interrupt);
  if (page.url.includes("password")) await page.enter();
  await page.json("api/health");
  return page;
}

/** Forwards a port, as `ssh -L` does. With `tls`, it is a proxy that terminates TLS. */
async function openTunnel(
  t: TestContext,
  target: string,
  tls?: TlsOptions,
): Promise<{ endpoint: string; close(): void }> {
  const sockets: Socket[] = [];
  const forward = (near: Socket): void => {
    const { hostname, port } = new URL(`http://${target}`);
    const far = connect(Number(port), hostname);
    for (const socket of [near, far]) sockets.push(socket.on("error", () => {}));
    near.pipe(far).pipe(near);
  };
  const server = (tls === undefined ? createServer(forward) : createSecureServer(tls, forward)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  t.after(close);
  return { endpoint: `127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`with authentication, it follows the ${kind} members, but not past a gRPC proxy`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    await Cluster.with({ members: [{ kind }, { kind }, { kind }] }, async (cluster) => {
      const [given] = (await cluster.followers()) as [ClusterMember];
      const proxy = await startProxy(t, { kind: "gRPC proxy", memberUrls: [(await cluster.leader()).clientUrl] });
      const proxied = await open(t, ["--endpoints", proxy.endpoint]);
      await proxied.json("../v3/kv/range", range);
      await proxy.process.kill();
      assert.equal((await proxied.json<ConsoleHealth>("api/health")).state, "unavailable");
      assert.equal((await proxied.request("../v3/kv/range", range)).status, 503);

      await addUsers(given);
      const page = await open(t, ["--endpoints", given.endpoint, "--user=reader:secret"]);
      await given.kill();
      await eventually("a read succeeds", async () => (await page.json("../v3/kv/range", range)).count === "1");
      assert.equal((await page.json<ConsoleHealth>("api/health")).state, "degraded");
    });
  });
}

test("through a tunnel, advertised URLs that are dead or lead to another cluster are not used", async (t) => {
  const stranger = await startMember();
  t.after(() => stranger.stop());
  const advertised = [await freeAddress(), stranger.endpoint, await freeAddress()];
  const members = advertised.map(
    (url) => ({ kind: "appliance", args: [`--advertise-client-urls=http://${url}`] }) as const,
  );
  await Cluster.with({ members }, async (cluster) => {
    const tunnel = await openTunnel(t, cluster.members[0]!.endpoint);
    const page = await open(t, ["--endpoints", tunnel.endpoint]);
    const listed = (await page.json<ConsoleMembers>("api/members")).members.toSorted((a, b) =>
      a.name.localeCompare(b.name),
    );
    assert.deepEqual(
      listed.map(({ status, unqueried }) => [status !== undefined, unqueried]),
      [
        [true, undefined],
        [false, "foreign"],
        [false, undefined],
      ],
    );
    const defragment = (id: string) => page.request(`api/member/${id}/maintenance/defragment`, { body: {} });
    assert.deepEqual([(await defragment(listed[0]!.id)).status, (await defragment(listed[1]!.id)).status], [200, 404]);
    tunnel.close();
    assert.equal((await page.json<ConsoleHealth>("api/health")).state, "unavailable");
    assert.equal((await page.request("../v3/kv/range", range)).status, 503);
  });
});

test("from an endpoint with TLS, it goes to no member without", async (t) => {
  const ca = new RsaCa(await temporaryDirectory(t));
  await ca.writeCa();
  const { cert, key } = await ca.issue("server", { ip: ["127.0.0.1"] });
  const tls = { cert: await readFile(cert), key: await readFile(key), ALPNProtocols: ["h2", "http/1.1"] };
  await Cluster.with({ members: [{ kind: "appliance" }, { kind: "appliance" }] }, async (cluster) => {
    const [given, other] = cluster.members as [ClusterMember, ClusterMember];
    await addUsers(given);
    const tunnel = await openTunnel(t, given.endpoint, tls);
    const page = await open(t, [
      `--endpoints=https://${tunnel.endpoint}`,
      `--cacert=${ca.caFile}`,
      "--user=root:secret",
    ]);
    const { members } = await page.json<ConsoleMembers>("api/members");
    assert.equal(members.find(({ name }) => name === other.name)?.unqueried, "unprotected");
    await page.json("../v3/kv/range", range);
    tunnel.close();
    assert.equal((await page.request("../v3/kv/range", range)).status, 503);
    await page.json("api/doctor", { body: {} });
    const served = (await other.get("/metrics"))!.body.match(/^grpc_server_started_total.* [1-9]\d*$/gm) ?? [];
    assert.deepEqual(
      served.filter((line) => /Authenticate|Range|MemberList/.test(line)),
      [],
    );
  });
});

test("a visitor who cannot log in for lack of a quorum is told so", async (t) => {
  await Cluster.with({ members: [{ kind: "appliance" }, { kind: "appliance" }] }, async (cluster) => {
    const [given, other] = cluster.members as [ClusterMember, ClusterMember];
    await addUsers(given);
    const page = await open(t, ["--endpoints", given.endpoint]);
    await other.kill();
    await eventually("the loss is found", async () =>
      (await page.request("api/doctor", { body: {} })).body.includes("quorum-lost"),
    );
  });
});
