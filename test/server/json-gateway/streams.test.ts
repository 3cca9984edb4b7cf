// Goal: streams work over chunked HTTP/1.1 and over websockets, line for line as with upstream etcd. Method: the same
// conversation with both servers; each step waits for the response to the one before.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { onBoth, type ServerPair, startPair, stopPair } from "../../support/pair.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { requestJson } from "./json-client.ts";
import { chunkedStream, type LineStream, websocketStream } from "./line-streams.ts";

type Open = (endpoint: string, path: string) => LineStream | Promise<LineStream>;

const ways: Readonly<Record<string, Open>> = { "chunked HTTP/1.1": chunkedStream, websockets: websocketStream };

type Line = string | undefined;

const base64 = (text: string) => Buffer.from(text).toString("base64");

async function post(endpoint: string, path: string, body: unknown): Promise<string> {
  return (await requestJson(endpoint, { path: `/v3/${path}`, body: JSON.stringify(body) })).body;
}

async function take(stream: LineStream, count: number): Promise<readonly Line[]> {
  const lines: Line[] = [];
  for (let n = 0; n < count; n++) lines.push(await stream.next());
  return lines;
}

/** Watches that are created one after the other, while events arrive. */
async function watchOn(endpoint: string, open: Open): Promise<readonly Line[]> {
  const stream = await open(endpoint, "/v3/watch");
  const put = (key: string) => post(endpoint, "kv/put", { key: base64(key), value: base64("<&>") });
  stream.send({ create_request: { key: base64("a"), range_end: base64("c"), prev_kv: true } });
  const seen = [await stream.next()];
  await put("a");
  seen.push(await stream.next());
  stream.send({ createRequest: { key: base64("b"), filters: ["NODELETE"], watch_id: 7 } });
  seen.push(await stream.next());
  await put("a");
  seen.push(await stream.next());
  stream.send({ cancel_request: { watch_id: "7" } });
  seen.push(await stream.next());
  await post(endpoint, "kv/deleterange", { key: base64("a") });
  seen.push(await stream.next());
  stream.close();
  return seen;
}

/** Watches that are all created at the beginning. */
async function watch(endpoint: string, open: Open): Promise<readonly Line[]> {
  const stream = await open(endpoint, "/v3/watch");
  stream.send({ create_request: { key: base64("a"), prev_kv: true } });
  stream.send({ create_request: { key: base64("b") } });
  stream.finish();
  const seen = [...(await take(stream, 2))];
  for (const key of ["a", "b", "a"]) {
    await post(endpoint, "kv/put", { key: base64(key), value: base64("<&>") });
    seen.push(await stream.next());
  }
  stream.close();
  return seen;
}

async function keepAlive(endpoint: string, open: Open): Promise<readonly Line[]> {
  await post(endpoint, "lease/grant", { ID: 5, TTL: 1000 });
  const stream = await open(endpoint, "/v3/lease/keepalive");
  stream.send({ ID: 5 });
  stream.send({ ID: "6" });
  stream.finish();
  const seen = await take(stream, 2);
  stream.close();
  await post(endpoint, "lease/revoke", { ID: 5 });
  return seen;
}

async function observe(endpoint: string, open: Open): Promise<readonly Line[]> {
  const name = base64("election");
  await post(endpoint, "lease/grant", { ID: 9, TTL: 1000 });
  const { leader } = JSON.parse(await post(endpoint, "election/campaign", { name, lease: 9, value: base64("first") }));
  const stream = await open(endpoint, "/v3/election/observe");
  stream.send({ name });
  stream.finish();
  const seen = [await stream.next()];
  await post(endpoint, "election/proclaim", { leader, value: base64("second") });
  seen.push(await stream.next());
  stream.close();
  await post(endpoint, "lease/revoke", { ID: 9 });
  return seen;
}

async function pairFor(t: TestContext): Promise<ServerPair | undefined> {
  if (requireUpstream(t, "etcd") === undefined) return undefined;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  return pair;
}

test("streams over HTTP/1.1 and websockets are those of upstream etcd", async (t) => {
  const pair = await pairFor(t);
  if (pair === undefined) return;
  for (const [way, open] of Object.entries(ways)) {
    for (const talk of [watch, keepAlive, observe]) {
      // Since 3.6 a method with one request waits for the end of the websocket.
      if (talk === observe && open === websocketStream && upstreamMinor() > 5) continue;
      const lines: Record<"subject" | "upstream", readonly Line[]> = await onBoth(pair, ({ endpoint }) =>
        talk(endpoint, open),
      );
      assert.deepEqual(lines.subject, lines.upstream, `${talk.name} over ${way}`);
      assert.ok(lines.subject.every((line) => line?.startsWith('{"result":{')));
    }
  }
});

test("requests may be sent while responses arrive", async (t) => {
  const pair = await pairFor(t);
  if (pair === undefined) return;
  // Go's HTTP/1.1 server reads a request to its end before it responds, so upstream supports this only over websockets.
  const { subject, upstream } = await onBoth(pair, ({ endpoint }) => watchOn(endpoint, websocketStream));
  assert.deepEqual(subject, upstream);
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  assert.deepEqual(await watchOn(server.endpoint, chunkedStream), upstream);
});

test("a snapshot is streamed as lines, and is complete", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  await post(server.endpoint, "kv/put", { key: base64("a"), value: base64("a".repeat(100_000)) });
  const stream = chunkedStream(server.endpoint, "/v3/maintenance/snapshot");
  stream.finish();
  const blobs: Buffer[] = [];
  for (let line = await stream.next(); line !== undefined; line = await stream.next()) {
    blobs.push(Buffer.from(JSON.parse(line).result.blob, "base64"));
  }
  const sum = blobs.pop();
  assert.deepEqual(createHash("sha256").update(Buffer.concat(blobs)).digest(), sum);
});

test("a websocket sends its token as a protocol or a cookie", async (t) => {
  const pair = await pairFor(t);
  if (pair === undefined) return;
  const talk = async ({ endpoint }: TestServer) => {
    await post(endpoint, "auth/user/add", { name: "root", password: "secret" });
    await post(endpoint, "auth/user/grant", { user: "root", role: "root" });
    await post(endpoint, "auth/enable", {});
    const credentials = { name: "root", password: "secret" };
    const { token } = JSON.parse(await post(endpoint, "auth/authenticate", credentials));
    const lines: Line[] = [];
    for (const protocols of [
      ["Bearer", token],
      ["Bearer", "wrong"],
    ]) {
      const stream = await websocketStream(endpoint, "/v3/watch", protocols);
      stream.send({ create_request: { key: base64("a") } });
      lines.push(...(await take(stream, 1)));
      stream.close();
    }
    return lines;
  };
  const { subject, upstream } = await onBoth(pair, talk);
  // 3.4 does not know the word "Bearer".
  if (upstreamMinor() > 4) assert.deepEqual(subject, upstream);
  assert.match(String(subject[0]), /"created":true\}\}$/);
  assert.match(String(subject[1]), /invalid auth token/);
});

test("HTTP/2 has the gateway too", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const session = connect(`http://${server.endpoint}`);
  t.after(() => session.destroy());
  const put = session.request({ ":method": "POST", ":path": "/v3/kv/put" });
  put.end(JSON.stringify({ key: base64("a"), value: base64("b") }));
  assert.match(await text(put), /"revision":"2"/);
  const watching = session.request({ ":method": "POST", ":path": "/v3/watch" });
  watching.write(JSON.stringify({ create_request: { key: base64("a"), start_revision: 2 } }));
  let seen = "";
  for await (const chunk of watching) {
    seen += chunk;
    if (seen.split("\n").length > 2) break;
  }
  assert.match(seen, /"created":true\}\}\n.*"events":\[\{"kv":\{"key":"YQ=="/);
});
