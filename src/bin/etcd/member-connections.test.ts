import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { memberConnections } from "./member-connections.ts";
import type { ProxyTls } from "./proxy-tls.ts";

test("HTTP/1.1 needs no DNS while there is an HTTP/2 connection to the member", async (t) => {
  const server = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const { dial, transportFor } = memberConnections({ http1: { createAgent() {} } } as unknown as ProxyTls, {});
  const socket = await dial(url.href);
  const { agent, lookup } = transportFor(url);
  t.after(() => agent.destroy());
  assert.ok(lookup !== undefined);
  const [response] = await once(get({ host: "member.invalid", port: url.port, agent, lookup }), "response");
  assert.equal(response.resume().statusCode, 200);
  await once(socket.destroy(), "close");
  assert.equal(transportFor(url).lookup, undefined);
});
