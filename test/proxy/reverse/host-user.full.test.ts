// Host users with a real browser, a new CA and upstream etcd.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { test } from "node:test";
import { missingBrowser, startBrowser } from "../../console/page/browser.ts";
import { Site } from "../../lifecycle/site.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { copyFiles } from "../../support/copy-files.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { type Host, hangTimeout } from "../../support/hosts/host.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { requireUpstream } from "../../support/upstream.ts";

const body = JSON.stringify({ key: btoa("app/a") });
const noUser = /user name is empty/;

/** Over JSON and gRPC. */
function awaitPut(proxy: Host, expected: RegExp, headers = {}) {
  const url = `http://localhost:${proxy.ports.client}`;
  const check = async () => {
    assert.match(await (await fetch(`${url}/v3/kv/put`, { method: "POST", body, headers })).text(), expected);
    const { stdout, stderr } = await proxy.tryCtl(["--endpoints", url, "put", "app/a", "1", "-w", "json"]);
    assert.match(stdout + stderr, expected);
    return true;
  };
  return eventually(`${expected}`, check, hangTimeout);
}

test("a page in Chromium is not the host user, from another origin or under a name that resolves to the proxy", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const site = await Site.create(t, { size: 1, initFlags: ["ETCD_IO_THREADS=2"] });
  const web = await site.addProxy("web", "--host-user", "app");
  await web.stop();
  web.start({ ETCD_CORS: "*" });
  await awaitPut(web, /"revision"/);
  await site.members[0]!.ctl("del", "app/a");
  const { context, stop } = await startBrowser();
  t.after(stop);
  const page = await context.newPage();
  const [own, rebound] = [`localhost:${web.ports.client}`, `page.localhost:${web.ports.client}`];
  for (const [from, to] of [
    [`localhost:${site.proxy.ports.client}`, own],
    [rebound, rebound],
    [own, own],
  ]) {
    await page.goto(`http://${from}/livez`);
    const responses = await page.evaluate(
      async ({ url, body }) => {
        await fetch(url, { method: "POST", body, mode: "no-cors", referrerPolicy: "no-referrer" });
        const socket = new WebSocket(url);
        socket.onopen = () => socket.send(body);
        const message = await new Promise<string>((resolve, reject) => {
          socket.onmessage = ({ data }) => resolve(data);
          socket.onerror = reject;
        });
        return [message, await (await fetch(url, { method: "POST", body })).text()];
      },
      { url: `http://${to}/v3/kv/put`, body },
    );
    for (const response of responses) assert.match(response, noUser);
  }
  assert.equal(await site.members[0]!.ctl("get", "app/a"), "");
  await awaitPut(web, /"revision"/);
});

test("an upstream member grants no host user", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const site = await Site.create(t, { size: 1 });
  const [m1, web] = [site.members[0]!, await site.addProxy("web", "--host-user", "app")];
  await Promise.all([m1.stop(), web.stop()]);
  const peerUrl = `http://${m1.address}:${m1.ports.peer}`;
  const upstream = new EtcdProcess(
    [
      requireUpstream(t, "etcd")!,
      ...[`--data-dir=${m1.at("upstream")}`, `--listen-peer-urls=${peerUrl}`],
      ...[`--initial-advertise-peer-urls=${peerUrl}`, `--initial-cluster=default=${peerUrl}`],
      ...[`--listen-client-urls=${m1.clientUrl}`, `--advertise-client-urls=${m1.clientUrl}`],
      ...[`--cert-file=${m1.at("pki/m1.crt")}`, `--key-file=${m1.at("pki/m1.key")}`],
      ...[`--trusted-ca-file=${m1.at("pki/ca.crt")}`, "--client-cert-auth"],
    ],
    { env: {} },
  );
  t.after(() => upstream.kill());
  rmSync(web.at("data"), { recursive: true });
  web.start();
  await awaitPut(web, /"revision"/);
  for (const command of ["user add root:x", "user grant-role root root", "auth enable"]) {
    await web.ctl(`--endpoints=http://localhost:${web.ports.client}`, ...command.split(" "));
  }
  await awaitPut(web, noUser);
});

for (const [kind, initFlags] of Object.entries({ shared: [], offline: ["--offline-ca"] })) {
  test(`the host user survives a rotation of the ${kind} CA`, async (t) => {
    const site = await Site.create(t, { size: 1, initFlags });
    const [m1, web] = [site.members[0]!, await site.addProxy("web", "--host-user", "app")];
    const formerCa = m1.certificate("ca.crt")!;
    await awaitPut(web, /"revision"/);
    for (let step = 0; step < 3; step++) {
      await copyFiles(await m1.ctl("certs", "rotate-ca"), { from: m1, to: [site.proxy, web] });
    }
    assert.equal(web.certificate("web-proxy.pem")!.verify(formerCa.publicKey), false);
    await Promise.all([m1.restart(), web.restart()]);
    await awaitPut(web, /"revision"/);
  });
}
