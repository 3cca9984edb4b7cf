// --metrics extensive adds the same series as in upstream etcd.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { getText } from "../support/get-text.ts";
import { type ServerKind, TestServer } from "../support/server.ts";
import { requireUpstream } from "../support/upstream.ts";

/** Names and labels; the order of labels has no meaning. */
async function seriesOf(t: TestContext, kind: ServerKind, metrics: string): Promise<Set<string>> {
  const server = await TestServer.start(kind, ["--metrics", metrics]);
  t.after(() => server.stop());
  const page = await getText(`http://${server.endpoint}/metrics`);
  const lines = page!.body.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return new Set(
    lines.map((line) => {
      const [, name = "", labels = ""] = /^(\w+)(?:\{(.*)\})? /.exec(line)!;
      return `${name} ${labels.split(",").sort().join(" ")}`;
    }),
  );
}

async function added(t: TestContext, kind: ServerKind): Promise<Set<string>> {
  const basic = await seriesOf(t, kind, "basic");
  return (await seriesOf(t, kind, "extensive")).difference(basic);
}

test("extensive metrics are those of upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const own = await added(t, "appliance");
  const upstream = await added(t, "upstream");
  assert.ok(upstream.size > 500);
  assert.deepEqual([...upstream.difference(own)], []);
  for (const series of own) assert.match(series, /^grpc_server_handling_seconds/);
});
