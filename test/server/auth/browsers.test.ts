// Goal: in a real browser, only pages of listed origins reach the data, at a member and through its proxy.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { missingBrowser, startBrowser } from "../../console/page/browser.ts";
import { startProxiedServer } from "../../proxy/reverse/support/proxied-server.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { skipOutsideCi } from "../../support/skip.ts";

const secret = "hunter2";

/** Runs in the page. It reads the key in several ways, and then deletes it. */
async function visit(url: string): Promise<string[]> {
  const body = JSON.stringify({ key: btoa("k") });
  const read = (path: string, init: RequestInit) => fetch(url + path, init).then((r) => r.text(), String);
  const socket = new WebSocket(`${url}/v3/kv/range`);
  socket.onopen = () => socket.send(body);
  const found = await Promise.all([
    new Promise<string>((resolve) => {
      socket.onmessage = ({ data }) => resolve(data);
      socket.onerror = () => resolve("failed");
    }),
    read("/v3/kv/range", { method: "POST", body }),
    read("/v2/keys/k", {}),
    read("/v2/keys/k", { headers: { "User-Agent": "node", "Accept-Language": "" }, referrerPolicy: "no-referrer" }),
  ]);
  await read("/v3/kv/deleterange", { method: "POST", body, mode: "no-cors" });
  return found;
}

test("only a listed page reads and deletes keys in Chromium", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const pages = createServer((_, response) => response.end("a page")).listen(0, loopbackHost);
  await once(pages, "listening");
  t.after(() => pages.close().closeAllConnections());
  const origin = (name: string) => `http://${name}.test:${(pages.address() as AddressInfo).port}`;
  const place = { client: await freeAddress(), peer: await freeAddress() };
  const { proxy } = await startProxiedServer(t, "appliance", {
    place,
    args: ["--enable-v2", "--cors", origin("for-member")],
    proxyArgs: ["--cors", origin("for-proxy")],
  });
  const member = `http://${place.client}`;
  const call = async (path: string, request: object) =>
    (await fetch(`${member}/v3/kv/${path}`, { method: "POST", body: JSON.stringify(request) })).text();
  await fetch(`${member}/v2/keys/k?value=${secret}`, { method: "PUT" });
  const { context, stop } = await startBrowser({ testHost: loopbackHost });
  t.after(stop);
  const page = await context.newPage();
  const rebind = (url: string) => url.replace(loopbackHost, "rebound.test");

  const cases: readonly (readonly [from: string, to: string, isAllowed: boolean])[] = [
    [origin("for-member"), member, true],
    [origin("for-proxy"), proxy.url, true],
    [origin("for-member"), proxy.url, false],
    [origin("for-proxy"), member, false],
    [origin("other"), member, false],
    [origin("other"), proxy.url, false],
    [rebind(member), rebind(member), false],
    [rebind(proxy.url), rebind(proxy.url), false],
  ];
  for (const [from, to, isAllowed] of cases) {
    await call("put", { key: btoa("k"), value: btoa(secret) });
    await page.goto(from);
    const found = await page.evaluate(visit, to);
    const hasRead = found.map((one) => one.includes(secret) || one.includes(btoa(secret)));
    assert.deepEqual(hasRead, [isAllowed, isAllowed, isAllowed, isAllowed], `${from} to ${to}: ${found}`);
    assert.equal((await call("range", { key: btoa("k") })).includes("kvs"), !isAllowed, `${from} to ${to}`);
  }

  const peer = rebind(`http://${place.peer}`);
  await page.goto(peer);
  assert.equal(await page.evaluate(async () => (await fetch("/appliance/store")).status), 421);

  // A link from another site still opens.
  await page.goto(origin("other"));
  await page.evaluate((url) => Reflect.set(globalThis, "location", url), `${member}/version`);
  await page.getByText("etcdserver").waitFor();
});
