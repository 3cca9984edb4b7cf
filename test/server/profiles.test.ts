// Profiles of a running member, in the format of `go tool pprof`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { pprof } from "../../src/wire/protobuf/index.ts";
import { TestServer } from "../support/server.ts";
import { requestJson } from "./json-gateway/json-client.ts";

test("a member with --enable-pprof serves profiles of its CPU time and heap", async (t) => {
  const server = await TestServer.start("appliance", ["--enable-pprof", "--enable-v2"]);
  t.after(() => server.stop());
  const get = async (path: string) => {
    const response = await fetch(`http://${server.endpoint}/debug/pprof/${path}`);
    return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
  };
  const profileOf = ({ status, body }: Awaited<ReturnType<typeof get>>) => {
    assert.equal(status, 200);
    const { sample, sampleType, stringTable } = pprof.Profile.decode(gunzipSync(body));
    assert.ok(sample.length > 0);
    return sampleType.map(({ type }) => stringTable[type]);
  };
  const cpu = get("profile?seconds=1");
  let isDone = false;
  const done = cpu.then(() => {
    isDone = true;
  });
  while (!isDone) await requestJson(server.endpoint, { path: "/v3/kv/range", body: '{"key":"YQ=="}' });
  await done;
  assert.deepEqual(profileOf(await cpu), ["samples", "cpu"]);
  // A heap profile has one random sample per MiB in use. The v2 store keeps its values on the JavaScript heap.
  const body = new URLSearchParams({ value: "x".repeat(500_000) });
  for (let key = 0; key < 60; key++) {
    const response = await fetch(`http://${server.endpoint}/v2/keys/${key}`, { method: "PUT", body });
    await response.arrayBuffer();
    assert.equal(response.status, 201);
  }
  assert.deepEqual(profileOf(await get("heap")), ["inuse_space"]);
  const both = await Promise.all([get("profile?seconds=1"), get("profile?seconds=1")]);
  assert.deepEqual(both.map(({ status }) => status).sort(), [200, 500]);
  assert.equal((await get("goroutine")).status, 404);
});

test("without it there are none", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  assert.equal((await fetch(`http://${server.endpoint}/debug/pprof/`)).status, 404);
});
