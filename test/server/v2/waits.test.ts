// Clients that wait for changes of v2 keys get the same events from the appliance and from upstream etcd 3.4.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { fc } from "../../../src/platform/base/testing/fast-check.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { onBoth, type ServerPair, startPair, stopPair } from "../../support/pair.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";
import { levelIndexes } from "./comparable.ts";
import { randomWrite } from "./random-v2.ts";
import { headersOf, openV2, requestV2 } from "./v2-client.ts";
import { linesUntil, overflowStream, watchExpiry } from "./wait-streams.ts";

const rounds = 12;

interface Wait {
  /** Below /v2/keys, with at least one part. */
  readonly path: string;
  readonly isRecursive: boolean;
  readonly isStream: boolean;
}

const wait: fc.Arbitrary<Wait> = fc.record({
  path: fc
    .array(fc.constantFrom("a", "b", "ab", "_a"), { minLength: 1, maxLength: 3 })
    .map((parts) => `/${parts.join("/")}`),
  isRecursive: fc.boolean(),
  isStream: fc.boolean(),
});

let pair: ServerPair | undefined;
let server: TestServer;
before(async () => {
  server = await TestServer.start("appliance", ["--enable-v2"]);
});
after(async () => {
  await server.stop();
  if (pair !== undefined) await stopPair(pair);
});

test("waiting clients get the same events as from upstream etcd", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  t.diagnostic(`seed ${seed}`);
  const both = await startPair(["--enable-v2"]);
  pair = both;
  const index = await levelIndexes([both.subject, both.upstream]);
  const cases = await fc.sample(
    fc.record({
      waits: fc.array(wait, { minLength: 8, maxLength: 8 }),
      writes: fc.array(randomWrite, { minLength: 60, maxLength: 60 }),
    }),
    { seed, numRuns: rounds },
  );
  for (const { waits, writes } of cases) {
    const heard = await onBoth(both, async ({ endpoint }) => {
      const responses = await Promise.all(waits.map((one) => openV2(endpoint, requestOf(one))));
      const received = responses.map((response, n) => linesUntil(response, `"end ${n}"`));
      for (const write of writes) await requestV2(endpoint, write(index));
      for (const [n, { path }] of waits.entries()) {
        const top = `/v2/keys/${path.split("/")[1]}`;
        await requestV2(endpoint, { method: "DELETE", path: `${top}?recursive=true` });
        await requestV2(endpoint, { method: "PUT", path: `/v2/keys${path}`, body: `value=end+${n}` });
        await received[n];
      }
      return Promise.all(received);
    });
    for (const [n, one] of waits.entries()) {
      assert.deepEqual(heard.subject[n], heard.upstream[n], JSON.stringify(one));
    }
  }
});

function requestOf({ path, isRecursive, isStream }: Wait) {
  const query = `wait=true&recursive=${isRecursive}&stream=${isStream}`;
  return { method: "GET", path: `/v2/keys${path}?${query}` };
}

async function put(path: string, body: string): Promise<number> {
  const { headers } = await requestV2(server.endpoint, { method: "PUT", path: `/v2/keys${path}`, body });
  return Number(headers["x-etcd-index"]);
}

test("the headers come before the event", async () => {
  const response = await openV2(server.endpoint, { method: "GET", path: "/v2/keys/early?wait=true" });
  const { "x-etcd-index": index, "content-type": type } = headersOf(response);
  assert.equal(type, "application/json");
  assert.equal(await put("/early", "value=1"), Number(index) + 1);
  assert.match((await linesUntil(response, "never"))[0]!, /"value":"1"/);
});

test("a stream that starts in the past continues with new events", async () => {
  const since = await put("/past", "value=1");
  await put("/past", "value=2");
  const path = `/v2/keys/past?wait=true&stream=true&waitIndex=${since}`;
  const response = await openV2(server.endpoint, { method: "GET", path });
  await put("/past", "value=3");
  const lines = await linesUntil(response, '"value":"3"');
  const values = lines.map((line) => JSON.parse(line).node.value);
  assert.deepEqual(values, ["1", "2", "3"]);
});

test("a wait index more than 1,000 events old is rejected", async () => {
  const first = await put("/old", "value=0");
  for (let n = 1; n <= 1_000; n++) await put("/old", `value=${n}`);
  const wait = (index: number) =>
    requestV2(server.endpoint, { method: "GET", path: `/v2/keys/old?wait=true&waitIndex=${index}` });
  const { status, body } = await wait(first);
  assert.equal(status, 400);
  assert.deepEqual(JSON.parse(body), {
    errorCode: 401,
    message: "The event in requested index is outdated and cleared",
    cause: `the requested history has been cleared [${first + 1}/${first}]`,
    index: first + 1_000,
  });
  assert.match((await wait(first + 1)).body, /"value":"1"/);
});

test("a key expires after its TTL, and waiting clients are notified", async () => {
  const tookMs = await watchExpiry(server.endpoint);
  assert.ok(tookMs >= 990, `${tookMs} ms`);
});

test("a client that does not read its stream is disconnected", async () => {
  await overflowStream(server.endpoint);
});
