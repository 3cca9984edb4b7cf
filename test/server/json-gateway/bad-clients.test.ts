// Goal: clients that are slow, greedy or suddenly gone get the right response, cost little and disturb nobody.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { after, before, test } from "node:test";
import { readMetric } from "../../support/read-metric.ts";
import { TestServer } from "../../support/server.ts";
import { requestJson } from "./json-client.ts";
import { chunkedStream, websocketStream } from "./line-streams.ts";
import { sendOversizedRequest } from "./oversized-request.ts";
import { postHead, rawConnection } from "./raw-http.ts";

const watchers = "etcd_debugging_mvcc_watcher_total";
const range = '{"key":"YQ=="}';

let server: TestServer;
before(async () => {
  server = await TestServer.start("appliance");
});
after(() => server.stop());

async function assertHealthy(): Promise<void> {
  const { status } = await requestJson(server.endpoint, { path: "/v3/kv/range", body: range });
  assert.equal(status, 200);
}

const metric = (name: string) => readMetric(server.endpoint, name);

/** Resolves when the metric has this value; the test's time limit ends the wait. */
async function waitForMetric(name: string, value: number): Promise<void> {
  while ((await metric(name)) !== value) await new Promise((resolve) => setImmediate(resolve));
}

test("a request that is too large is discarded, and the connection stays open", async () => {
  const socket = await sendOversizedRequest(server.endpoint);
  socket.destroy();
  await assertHealthy();
});

test("an unterminated chunked request gets its response once its JSON is complete", async () => {
  const { socket, until } = rawConnection(server.endpoint);
  socket.write(postHead("/v3/kv/range", "Transfer-Encoding: chunked"));
  for (const byte of range) socket.write(`1\r\n${byte}\r\n`);
  assert.match(await until(/\}\}$/), /^HTTP\/1.1 200 OK/);
  socket.destroy();
});

test("a request with conflicting lengths is rejected", async () => {
  const both = rawConnection(server.endpoint);
  both.socket.write(postHead("/v3/kv/range", "Content-Length: 4", "Transfer-Encoding: chunked"));
  assert.match(await both.closed(), /^HTTP\/1.1 400 /);
  const two = rawConnection(server.endpoint);
  two.socket.write(postHead("/v3/kv/range", "Content-Length: 4", "Content-Length: 5"));
  assert.match(await two.closed(), /^HTTP\/1.1 400 /);
  await assertHealthy();
});

test("a client that half-closes its connection gets its response, but no stream", async () => {
  const { socket, closed } = rawConnection(server.endpoint);
  const post = (path: string) => `${postHead(path, `Content-Length: ${range.length}`)}${range}`;
  socket.end(post("/v3/kv/put") + post("/v3/kv/deleterange"));
  assert.match(await closed(), /^HTTP\/1.1 200 OK[\s\S]*HTTP\/1.1 200 OK[\s\S]*"deleted":"1"\}$/);
  const watching = rawConnection(server.endpoint);
  const watch = `{"create_request":${range}}`;
  watching.socket.end(`${postHead("/v3/watch", `Content-Length: ${watch.length}`)}${watch}`);
  assert.match(await watching.closed(), /^HTTP\/1.1 (200|499) /);
  await waitForMetric(watchers, 0);
});

test("a client that half-closes its connection does not wait for a lock", async () => {
  for (const ID of [1, 2]) {
    await requestJson(server.endpoint, { path: "/v3/lease/grant", body: JSON.stringify({ ID, TTL: 600 }) });
  }
  const lock = (lease: number) => JSON.stringify({ name: "bA==", lease });
  await requestJson(server.endpoint, { path: "/v3/lock/lock", body: lock(1) });
  const { socket, closed } = rawConnection(server.endpoint);
  socket.end(`${postHead("/v3/lock/lock", `Content-Length: ${lock(2).length}`)}${lock(2)}`);
  assert.match(await closed(), /^HTTP\/1.1 499 /);
  await waitForMetric(watchers, 0);
});

test("watches end with their clients", async () => {
  assert.equal(await metric(watchers), 0);
  for (const open of [chunkedStream, websocketStream]) {
    const stream = await open(server.endpoint, "/v3/watch");
    stream.send({ create_request: { key: "YQ==" } });
    await stream.next();
    assert.equal(await metric(watchers), 1);
    stream.close();
    await waitForMetric(watchers, 0);
  }
});

test("a reset HTTP/2 stream ends its watch and nothing else", async (t) => {
  const session = connect(`http://${server.endpoint}`);
  t.after(() => session.destroy());
  for (const body of [`{"create_request":${range}}`, '{"create_request":']) {
    const watching = session.request({ ":method": "POST", ":path": "/v3/watch" });
    watching.on("error", () => undefined);
    await new Promise<void>((resolve) => watching.write(body, () => resolve()));
    if (body.endsWith("}")) await once(watching, "data");
    watching.close(constants.NGHTTP2_CANCEL);
    await once(watching, "close");
    await waitForMetric(watchers, 0);
  }
  await assertHealthy();
});

test("a stream whose first message is invalid gets an error", async () => {
  const body = '{"create_request":{"key":"Zm9v!"}}';
  assert.deepEqual(await requestJson(server.endpoint, { path: "/v3/watch", body }), {
    status: 400,
    type: "application/json",
    body: '{"code":3,"message":"proto: (line 1:26): invalid value for bytes field key: \\"Zm9v!\\"","error":"proto: (line 1:26): invalid value for bytes field key: \\"Zm9v!\\""}',
  });
});

test("websockets are accepted only on gateway routes", async () => {
  await assert.rejects(websocketStream(server.endpoint, "/health"));
  const strict = await TestServer.start("appliance", ["--enable-grpc-gateway=false"]);
  try {
    await assert.rejects(websocketStream(strict.endpoint, "/v3/watch"));
    const { status, body } = await requestJson(strict.endpoint, { path: "/v3/kv/range", body: range });
    assert.deepEqual([status, body], [404, "404 page not found\n"]);
  } finally {
    await strict.stop();
  }
});
