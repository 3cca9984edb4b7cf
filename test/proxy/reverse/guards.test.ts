// Goal: no spelling of a request crashes a proxy, fails other clients, or gets a write past --proxy=readonly.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { test } from "node:test";
import { WebSocket } from "ws";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { rawConnection } from "../../server/json-gateway/raw-http.ts";
import { freeAddress } from "../../support/addresses.ts";
import { connectHttp2, framed, grpcStatus, openGrpc } from "../../support/raw-grpc.ts";
import { startProxiedServer } from "./support/proxied-server.ts";

const { AlarmAction, AlarmRequest, AlarmType, PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];
const { Alarm } = services["etcdserverpb.Maintenance"];
const unimplemented = 12;
const empty = framed(Buffer.alloc(0));
const put = JSON.stringify({ key: "aw==", value: "dg==" });

async function statusOfRaw(endpoint: string, { line, fields = [], body = "" }: RawRequest): Promise<number> {
  const { socket, until } = rawConnection(endpoint);
  const head = [`${line} HTTP/1.1`, "Host: localhost", `Content-Length: ${body.length}`, ...fields];
  socket.write(`${head.join("\r\n")}\r\n\r\n${body}`);
  const text = await until(/\r\n\r\n/);
  socket.destroy();
  return Number(text.split(" ")[1]);
}

interface RawRequest {
  readonly line: string;
  readonly fields?: readonly string[];
  readonly body?: string;
}

/** The first message after this request, or the error of the handshake. */
async function overWebsocket(url: string, request: string): Promise<string> {
  const socket = new WebSocket(url);
  socket.once("open", () => socket.send(request));
  const [message] = await once(socket, "message").catch((error: Error) => [error.message]);
  socket.terminate();
  return String(message);
}

test("a proxy treats names of Object's properties as unknown methods, and forwards nothing from its metrics URL", async (t) => {
  const metrics = await freeAddress();
  const { proxy } = await startProxiedServer(t, "appliance", {
    proxyArgs: ["--listen-metrics-urls", `http://${metrics}`],
  });
  const session = connectHttp2(t, proxy.endpoint);
  for (const path of ["/constructor/Range", "/__proto__/Range", "/toString/x", `${Range.path}/x`]) {
    assert.equal(await grpcStatus(openGrpc(session, path), empty), unimplemented, path);
  }
  await grpcStatus(openGrpc(session, "/version", { ":method": "INVENTED", "content-type": "a/b" }), empty);
  assert.equal(await statusOfRaw(metrics, { line: "POST /v3/kv/put", body: put }), 404);
  assert.equal(await statusOfRaw(metrics, { line: "GET /health" }), 200);
  const page = await (await fetch(`http://${metrics}/metrics`)).text();
  assert.match(page, /^etcd_server_has_leader 1$/m);
  assert.match(page, /^etcd_server_internal_errors_total 0$/m);
  assert.match(page, /^etcd_proxy_requests_total\{method="OTHER"\} 1$/m);
  // The upgrade is declined, and the body arrives.
  const fields = ["Connection: Upgrade", "Upgrade: h2c"];
  assert.equal(await statusOfRaw(proxy.endpoint, { line: "POST /v3/kv/put", fields, body: put }), 200);
});

test("a read-only proxy forwards only what its allow-list names", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance", {
    args: ["--enable-v2"],
    proxyArgs: ["--proxy=readonly"],
  });

  await t.test("websockets", async () => {
    const root = `ws://${proxy.endpoint}/v3`;
    assert.match(await overWebsocket(`${root}/kv/put`, put), /501/);
    assert.match(await overWebsocket(`${root}beta/auth/user/add`, '{"name":"eve"}'), /501/);
    assert.match(await overWebsocket(`${root}/watch`, '{"create_request":{"key":"aw=="}}'), /"created":true/);
  });

  await t.test("targets that parsers read differently", async () => {
    for (const line of [
      "PUT /v2/keys/a\\..\\..\\..\\v3\\kv\\range",
      "PUT /v2/keys/a/%2e%2e/%2e%2e/%2e%2e/v3/kv/range",
      "POST /v3/kv/put/../range",
      "POST //v2/v3/kv/range",
      "POST /v3/kv/range#/../put",
      "POST http://a/v3/kv/put?/v3/kv/range",
      "DELETE /v3/kv/range",
    ]) {
      assert.equal(await statusOfRaw(proxy.endpoint, { line, body: put }), 501, line);
    }
    assert.equal(await statusOfRaw(proxy.endpoint, { line: "POST http://a/v3beta/kv/range?a", body: put }), 200);
  });

  await t.test("gRPC bodies that proxy and member would decode differently", async () => {
    const session = connectHttp2(t, proxy.endpoint);
    const call = (path: string, body: Buffer) => grpcStatus(openGrpc(session, path), body);
    const raise = AlarmRequest.create({ action: AlarmAction.ACTIVATE, memberId: 1n, alarm: AlarmType.NOSPACE });
    const actionGet = Buffer.from([0x08, 0x00]);
    assert.equal(await call(Alarm.path, Buffer.concat([framed(AlarmRequest.encode(raise)), actionGet])), unimplemented);
    const field = (tag: number, bytes: Buffer) => Buffer.concat([Buffer.from([tag, bytes.length]), bytes]);
    const key = Buffer.from("k");
    const range = field(0x0a, RangeRequest.encode(RangeRequest.create({ key })));
    const write = field(0x12, PutRequest.encode(PutRequest.create({ key })));
    assert.equal(await call(Txn.path, framed(field(0x12, Buffer.concat([range, write])))), unimplemented);
    assert.equal(await call(`${Range.path}/../../${Put.path}`, empty), unimplemented);
    assert.equal(await call("/constructor/Range", empty), unimplemented);
  });

  const { header, alarms } = await proxy.client.request(Alarm, AlarmRequest.create());
  assert.deepEqual([header?.revision, alarms], [1, []]);
  assert.doesNotMatch(await (await fetch(`http://${server.endpoint}/v2/keys`)).text(), /nodes/);
});

test("a client that reads no responses does not make the member reject the proxy's other clients", async (t) => {
  const { proxy } = await startProxiedServer(t, "appliance");
  const key = Buffer.from("k");
  await proxy.client.request(Put, PutRequest.create({ key, value: Buffer.alloc(1_500_000) }));
  const session = connect(proxy.url, { settings: { initialWindowSize: 0 } });
  t.after(() => session.destroy());
  const body = framed(RangeRequest.encode(RangeRequest.create({ key })));
  await Promise.all(Array.from({ length: 170 }, () => once(openGrpc(session, Range.path).end(body), "response")));
  await proxy.client.request(Put, PutRequest.create({ key }));
});

test("a client's unfinished uploads do not make the member reject other clients' large requests", async (t) => {
  const { proxy } = await startProxiedServer(t, "appliance", { args: ["--client-memory-bytes=16000000"] });
  const request = PutRequest.create({ key: Buffer.from("k"), value: Buffer.alloc(1_000_000) });
  const body = framed(PutRequest.encode(request));
  const session = connectHttp2(t, proxy.endpoint);
  const sentBytes = 400_000;
  const uploads = [];
  for (let n = 0; n < 67; n++) {
    const upload = openGrpc(session, Put.path);
    await new Promise((resolve) => upload.write(body.subarray(0, sentBytes), resolve));
    uploads.push(upload);
  }
  // This call follows the uploads on both connections.
  const small = framed(PutRequest.encode(PutRequest.create({ key: request.key })));
  assert.equal(await grpcStatus(openGrpc(session, Put.path), small), 0);

  await proxy.client.request(Put, request);
  assert.equal(await grpcStatus(uploads[0]!, body.subarray(sentBytes)), 0);
  assert.equal(await grpcStatus(openGrpc(session, Put.path), body), 0);
});
