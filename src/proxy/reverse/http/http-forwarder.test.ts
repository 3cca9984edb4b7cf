// Members receive exactly one request, however the client framed it. Only reads are retried.
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, type RequestListener } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { Turns } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { RealClock } from "../../../platform/host/index.ts";
import type { MemberPool } from "../../core/index.ts";
import { HeaderForwarder } from "../calls/headers.ts";
import { httpLimits } from "../limits.ts";
import { HttpForwarder } from "./http-forwarder.ts";
import { Http1Proxy } from "./http1-proxy.ts";
import { PlainProxy } from "./plain-proxy.ts";

const clock = new ManualClock();
const agent = new Agent({ keepAlive: true });

async function listen(t: TestContext, server: ReturnType<typeof createServer>): Promise<number> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return (server.address() as AddressInfo).port;
}

/** A proxy in front of these members, each given as a request handler. @returns the proxy's port */
async function serve(t: TestContext, ...members: (RequestListener | "closed")[]): Promise<number> {
  const links = await Promise.all(
    members.map(async (member) => {
      const server = createServer(member === "closed" ? undefined : member);
      const port = await listen(t, server);
      if (member === "closed") server.close();
      return { endpoint: `http://127.0.0.1:${port}`, member: {}, useBeside: () => () => {} };
    }),
  );
  let turn = 0;
  const pool = {
    acquire: (_: unknown, onLink: (link: unknown) => void) => onLink(links[turn++ % links.length]),
    clock,
    leave: () => true,
  } as unknown as MemberPool;
  t.after(() => agent.destroy());
  const proxy = new PlainProxy({
    pool,
    headers: new HeaderForwarder("test"),
    turns: new Turns(new RealClock()),
    advertisedUrls: [],
    listConditions: () => [],
    isReadonly: false,
    onResponse() {},
    access: { hosts: [], hostNames: [], corsOrigins: [] },
    metrics: async () => "",
    forwarder: new HttpForwarder({
      pool,
      readTimeoutMs: 0,
      transportFor: () => ({ agent, host: undefined }),
    }),
  });
  const front = new Http1Proxy(proxy, assert.ifError);
  const listener = createServer();
  // The proxy gets sockets, as it does from the listener of HTTP/2.
  listener.removeAllListeners("connection");
  listener.on("connection", (socket) => front.emit("connection", socket));
  t.after(() => front.closeAllConnections());
  return listen(t, listener);
}

async function exchange(port: number, request: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(request);
  return text(socket);
}

test("a body is never read as another request", async (t) => {
  const seen: string[] = [];
  const member = async (incoming: IncomingMessage, outgoing: { end(text: string): void }) => {
    seen.push(`${incoming.method} ${incoming.url} ${await text(incoming)}`);
    outgoing.end("ok");
  };
  const port = await serve(t, (incoming, outgoing) => void member(incoming, outgoing));
  const inner = "GET /inner HTTP/1.1\r\nHost: x\r\n\r\n";
  const rest = "Host: x\r\nConnection: close\r\n";
  const chunked = `Transfer-Encoding: chunked\r\n\r\n${inner.length.toString(16)}\r\n${inner}\r\n0\r\n\r\n`;
  for (const method of ["GET", "DELETE", "POST", "PUT"]) {
    await exchange(port, `${method} /a HTTP/1.1\r\n${rest}${chunked}`);
    await exchange(port, `${method} /b HTTP/1.1\r\n${rest}Content-Length: ${inner.length}\r\n\r\n${inner}`);
  }
  const expected = ["GET", "DELETE", "POST", "PUT"].flatMap((method) => [
    `${method} /a ${inner}`,
    `${method} /b ${inner}`,
  ]);
  assert.deepEqual(seen, expected);
});

test("reads are retried on another member if the connection breaks; writes are not", async (t) => {
  let writes = 0;
  const broken: RequestListener = (incoming) => {
    if (incoming.method !== "GET") writes++;
    incoming.socket.destroy();
  };
  const port = await serve(t, broken, (_, outgoing) => void outgoing.end("from the second"));
  const send = (method: string) =>
    exchange(port, `${method} /v2/keys/a HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
  assert.match(await send("GET"), /^HTTP\/1.1 200.*from the second/s);
  assert.match(await send("PUT"), /^HTTP\/1.1 502/);
  assert.equal(writes, 1);
});

test("a forwarded request carries X-Forwarded-For and Via", async (t) => {
  const port = await serve(t, ({ headers }, outgoing) => void outgoing.end(JSON.stringify(headers)));
  const request = "GET / HTTP/1.1\r\nHost: me\r\nConnection: close, X-Hop\r\nX-Hop: 1\r\n\r\n";
  const [, body = ""] = (await exchange(port, request)).split("\r\n\r\n");
  const headers = JSON.parse(/\{.*\}/.exec(body)![0]) as Record<string, string>;
  assert.equal(headers.host, "me");
  assert.equal(headers["x-forwarded-for"], "127.0.0.1");
  assert.equal(headers.via, "2 test");
  assert.equal(headers["x-hop"], undefined);
});

const put = "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";

for (const code of ["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH"]) {
  test(`a write is not repeated if its established connection ends with ${code}`, async (t) => {
    let writes = 0;
    const port = await serve(t, () => {
      writes++;
      for (const socket of Object.values(agent.sockets).flat())
        socket!.destroy(Object.assign(new Error(code), { code }));
    });
    assert.match(await exchange(port, put), /^HTTP\/1.1 502/);
    assert.equal(writes, 1);
  });
}

test("a write that got no connection goes to another member", async (t) => {
  const port = await serve(t, "closed", (_, outgoing) => void outgoing.end("written"));
  assert.match(await exchange(port, put), /^HTTP\/1.1 200.*written/s);
});

for (const stall of ["before", "after"]) {
  test(`a renewal that stalls ${stall} the headers is repeated once, and a slow member can then respond`, async (t) => {
    let renewals = 0;
    const port = await serve(t, async (_, outgoing) => {
      const attempt = ++renewals;
      if (stall === "after") {
        const arrived = once(Object.values(agent.sockets).flat().at(-1)!, "data");
        outgoing.flushHeaders();
        await arrived;
      }
      clock.advance(httpLimits.renewalRetryMs);
      if (attempt > 1) outgoing.end("renewed");
    });
    assert.match(await exchange(port, put.replace("kv/put", "lease/keepalive")), /^HTTP\/1.1 200.*renewed/s);
    assert.equal(renewals, 2);
  });
}

test("a slow write is not repeated", async (t) => {
  const port = await serve(t, (_, outgoing) => {
    clock.advance(httpLimits.renewalRetryMs);
    outgoing.end("written");
  });
  assert.match(await exchange(port, put), /^HTTP\/1.1 200.*written/s);
});

test("a URL outside of ASCII is rejected with the cause, and forwarded once it is encoded", async (t) => {
  const seen: (string | undefined)[] = [];
  const port = await serve(t, (incoming, outgoing) => {
    seen.push(incoming.url);
    outgoing.end();
  });
  const send = (value: string): Promise<string> =>
    exchange(port, `PUT /v2/keys/a?prevValue=${value} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
  assert.match(await send("Zürich"), /^HTTP\/1.1 400 .*must be percent-encoded.*curl/s);
  assert.match(await send("Z%C3%BCrich"), /^HTTP\/1.1 200 /);
  assert.deepEqual(seen, ["/v2/keys/a?prevValue=Z%C3%BCrich"]);
});
