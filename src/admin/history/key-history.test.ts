import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../../client/core/index.ts";
import { FakeServer, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { FakeWatches } from "../../client/core/testing/fake-watch.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { readKeyHistory } from "./key-history.ts";

test("a history whose cluster goes away fails after the timeout, instead of waiting or ending early", async (t) => {
  const watches = new FakeWatches();
  const header = etcdserverpb.ResponseHeader.create({ revision: 9 });
  const range = unaryHandler(services["etcdserverpb.KV"].Range, () => etcdserverpb.RangeResponse.create({ header }));
  const server = await FakeServer.start(t, [watches.method, range]);
  const client = new Client({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  const options = { timeoutMs: 60_000 };
  const history = readKeyHistory({ client, options }, Buffer.from("k"));
  await (await watches.next()).create(0, 9);
  options.timeoutMs = 1;
  server.stop();
  await assert.rejects(history, /context deadline exceeded/);
});
