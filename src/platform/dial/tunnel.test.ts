import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { createEntity } from "../x509/testing/test-entity.ts";
import { sans } from "../x509/testing/write-certificate.ts";
import { createServiceAgent } from "./service-agent.ts";
import { openTunnel } from "./tunnel.ts";

/** A proxy that records the targets of tunnels, and opens none. */
async function startProxy(t: TestContext, server: Server, scheme: string) {
  const targets: (string | undefined)[] = [];
  server.on("connect", ({ url }, socket) => {
    targets.push(url);
    socket.on("error", () => undefined).end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return { proxy: new URL(`${scheme}://user:secret@127.0.0.1:${(server.address() as AddressInfo).port}`), targets };
}

test("a rejected tunnel fails the request, and the error names the proxy without its password", async (t) => {
  const { proxy, targets } = await startProxy(t, createServer(), "http");
  const url = new URL("https://[2001:db8::1]:2380");
  const [error] = await once(get(url, { agent: createServiceAgent(url, { proxy }) }), "error");
  assert.equal(error.message, `the HTTP proxy ${proxy.host} cannot connect to ${url.host}: status 407`);
  assert.deepEqual(targets, [url.host]);
});

test("a proxy with an https URL gets no request unless its certificate is trusted", async (t) => {
  const { x509, privateKey } = createEntity("proxy", { extensions: [sans(["IP:127.0.0.1"])] });
  const server = createSecureServer({ cert: String(x509), key: privateKey.export({ type: "pkcs8", format: "pem" }) });
  const { proxy, targets } = await startProxy(t, server, "https");
  await assert.rejects(openTunnel(proxy, "m1.test:2379"), /\(CN=proxy\) .* not among the CAs in this machine's/);
  assert.deepEqual(targets, []);
});
