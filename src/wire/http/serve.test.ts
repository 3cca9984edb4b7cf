import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { InvariantError, type Logger } from "../../platform/base/index.ts";
import { type HttpHandler, type HttpResponse, redirectResponse } from "./http-handler.ts";
import { parseTarget } from "./request-target.ts";
import { http1Server } from "./serve.ts";

const nobody = (): void => undefined;
const logger: Logger = { debug: nobody, info: nobody, warn: nobody, error: nobody };

/** A connection to an HTTP server that gets its sockets from another one. */
async function connected(t: TestContext, handler: HttpHandler, options: Parameters<typeof http1Server>[2] = {}) {
  const errors: unknown[] = [];
  const http = http1Server({ handle: handler, acceptsWebsocket: () => true }, logger, {
    onInternalError: (error) => void errors.push(error),
    ...options,
  });
  const listener = createServer((socket) => http.emit("connection", socket)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const address = listener.address();
  assert.ok(address !== null && typeof address === "object");
  const client: Socket = connect(address.port, "127.0.0.1");
  t.after(() => {
    client.destroy();
    listener.close();
    http.close();
  });
  return { http, client, errors };
}

const echo: HttpHandler = async ({ path, query }) => {
  return { status: 200, headers: {}, body: `${path} ${query}` };
};

test("a connection with half a request can be closed", async (t) => {
  const { http, client } = await connected(t, echo);
  client.write("GET /health HTTP/1.1\r\nHo");
  const [socket] = await once(http, "connection");
  await once(socket as Socket, "readable");
  client.resume();
  const closed = once(client, "close");
  http.closeAllConnections();
  await closed;
});

for (const [sent, wanted] of [
  ["http://any.host:2379/health?serializable=true", "/health serializable=true"],
  ["http://any.host", "/ "],
  ["/health", "/health "],
] as const) {
  test(`${sent} gets a response`, async (t) => {
    const { client } = await connected(t, echo);
    client.write(`GET ${sent} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
    let response = "";
    client.setEncoding("latin1").on("data", (text: string) => {
      response += text;
    });
    await once(client, "close");
    assert.ok(response.endsWith(`\r\n\r\n${wanted}`), response);
  });
}

async function textUntilClosed(client: Socket): Promise<string> {
  let text = "";
  client.on("data", (bytes) => {
    text += bytes;
  });
  await once(client, "close");
  return text;
}

test("an incomplete head gets status 408 after the timeout, which is ten seconds by default", async (t) => {
  const { client } = await connected(t, echo, { headTimeout: { timeoutMs: 20, checkMs: 10 } });
  client.write("GET /health HTTP/1.1\r\nHo");
  const [response] = await once(client, "data");
  assert.match(String(response), /^HTTP\/1.1 408 /);
  assert.equal((await connected(t, echo)).http.headersTimeout, 10_000);
});

const bug = new InvariantError("a bug");
const lastRequest = "GET /last HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

test("a failed assertion in a handler is reported, and the client gets status 500", async (t) => {
  const { client, errors } = await connected(t, () => Promise.reject(bug));
  client.write(lastRequest);
  assert.match(await textUntilClosed(client), /^HTTP\/1.1 500/);
  assert.deepEqual(errors, [bug]);
});

async function* brokenBody(): AsyncGenerator<string> {
  yield "start";
  throw bug;
}

const unsendable: Readonly<Record<string, HttpResponse>> = {
  "an invalid header": { status: 200, headers: { Location: "a\nb" }, body: "" },
  "a body that throws": { status: 200, headers: {}, body: brokenBody() },
};

for (const [name, response] of Object.entries(unsendable)) {
  test(`a response with ${name} is reported and released, and does not look complete`, async (t) => {
    let releases = 0;
    const { client, errors } = await connected(t, () => ({ ...response, release: () => void releases++ }));
    client.write(lastRequest);
    assert.doesNotMatch(await textUntilClosed(client), /\r\n0\r\n|Content-Length/);
    assert.deepEqual([errors.length, releases], [1, 1]);
  });
}

test("pipelined requests are served one at a time", async (t) => {
  let [running, runningMax] = [0, 0];
  const { client } = await connected(t, ({ path }) => {
    runningMax = Math.max(runningMax, ++running);
    return { status: 200, headers: {}, body: `${path};`, release: () => void running-- };
  });
  client.write(`${"GET /a HTTP/1.1\r\nHost: a\r\n\r\n".repeat(20)}${lastRequest}`);
  assert.equal((await textUntilClosed(client)).match(/\/(a|last);/g)?.length, 21);
  assert.equal(runningMax, 1);
});

for (const hasLines of [true, false]) {
  test(`pieces that are ready together are separate chunks, ${hasLines ? "with" : "without"} hasLines`, async (t) => {
    // These exceed the socket's high water mark several times, so the response also has to wait for "drain".
    const lines = Array.from({ length: 300 }, (_, n) => `${String(n).padEnd(1_000)}\n`);
    async function* body() {
      yield* lines;
    }
    const { client } = await connected(t, async () => ({ status: 200, headers: {}, body: body(), hasLines }));
    client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    const chunks = [...(await textUntilClosed(client)).matchAll(/\r\n[\da-f]+\r\n([^\r]+)/g)].map(([, chunk]) => chunk);
    assert.equal(chunks.length, 2 * lines.length);
    assert.deepEqual(chunks, [...lines, ...lines]);
  });
}

test("the target of a redirect is no markup in its body", () => {
  const { body } = redirectResponse(307, { method: "GET", target: `/"><b>'&` });
  assert.equal(body, '<a href="/&#34;&gt;&lt;b&gt;&#39;&amp;">Temporary Redirect</a>.\n\n');
});

for (const [status, ...pieces] of [
  ["200", "GET /health HTTP/1.0\n\n"],
  ["200", "GE", "T /readyz?verbose HTTP/1.1\r\n", "Host: a\r\n", "\n"],
  ["200", "GET /health HTTP/1.0\nConnection: keep-alive\n\nGET /second HTTP/1.0\r\n\r\n"],
  ["400", "GET /health HTTP/1.1\r\nHost: a\nContent-Length: 1\r\n\r\nx"],
  ["400", "GET /health HTTP/1.1\nHost: a\nTransfer-Encoding: chunked\n\n0\n\n"],
  ["400", "GET /v2/keys HTTP/1.0\n\n"],
]) {
  test(`bare line feeds get one response with status ${status}: ${JSON.stringify(pieces)}`, async (t) => {
    const { http, client } = await connected(t, echo);
    const [socket] = await once(http, "connection");
    for (const piece of pieces) {
      client.write(piece);
      if (piece !== pieces.at(-1)) await once(socket, "data");
    }
    assert.deepEqual((await client.toArray()).join("").match(/(?<=HTTP\/1\.1 )\d+/g), [status]);
  });
}

for (const [rest, wanted] of [
  ["?v=Zürich HTTP/1.1", /^HTTP\/1.1 400 .*must be percent-encoded.*curl/s],
  ["?v=Z%C3%BCrich HTTP/1.1", /^HTTP\/1.1 200 /],
  [`?v=${"a".repeat(20_000)} HTTP/1.1`, /^HTTP\/1.1 431 .*send long values in the body/s],
  [" HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 0", /^HTTP\/1.1 400 .*either one Content-Length/s],
  [" HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked", /^HTTP\/1.1 400 .*either one Content-Length/s],
  [" HTTP/1.1\r\nExpect:", /^HTTP\/1.1 200 /],
  [" HTTP/1.1\r\nExpect: more", /^HTTP\/1.1 417 .*100-continue/s],
] as const) {
  test(`${JSON.stringify(rest.slice(0, 60))} is served, or told the remedy`, async (t) => {
    const { client } = await connected(t, echo);
    client.write(`PUT /key${rest}\r\nHost: x\r\nConnection: close\r\n\r\n`);
    assert.match(await textUntilClosed(client), wanted);
  });
}

test("the raw bytes of an HTTP/2 target are read as UTF-8", () => {
  const { query, originForm } = parseTarget(Buffer.from("/key?v=Zürich").toString("latin1"));
  assert.deepEqual([query.get("v"), originForm], ["Zürich", "/key?v=Z%c3%bcrich"]);
});

test("each line of a response is one websocket frame, however it was produced", async (t) => {
  const long = "é".repeat(100_000);
  async function* body(): AsyncGenerator<string> {
    yield* ["{a", "}\n{b}\n", long, long, "\n", "last"];
  }
  const { client } = await connected(t, async () => ({ status: 200, headers: {}, body: body() }));
  const fields = `Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==`;
  client.write(`GET / HTTP/1.1\r\nHost: localhost\r\n${fields}\r\n\r\n`);
  const closeFrame = Buffer.from("880203e8", "hex");
  let received = Buffer.alloc(0);
  for await (const chunk of client) {
    received = Buffer.concat([received, chunk]);
    if (received.subarray(-4).equals(closeFrame)) break;
  }
  const frame = (head: string, text: string) => Buffer.concat([Buffer.from(head, "hex"), Buffer.from(text)]);
  const frames = [
    frame("8103", "{a}"),
    frame("8103", "{b}"),
    frame("817f0000000000061a80", long + long),
    frame("8104", "last"),
  ];
  assert.ok(received.subarray(received.indexOf("\r\n\r\n") + 4).equals(Buffer.concat([...frames, closeFrame])));
});
