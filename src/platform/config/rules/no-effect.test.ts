import assert from "node:assert/strict";
import { test } from "node:test";
import { runIn } from "../testing/resolve-in-test.ts";

const idle: [string, RegExp][] = [
  ["--experimental-enable-v2v3=/x", /v2 keys are stored separately/],
  ["--experimental-memory-mlock", /not locked in memory/],
  ["--bootstrap-defrag-threshold-megabytes=100", /the database is not defragmented at startup/],
  ["--experimental-stop-grpc-service-on-defrag", /served during a defragmentation/],
  ["--feature-gates=SetMemberLocalAddr=true", /SetMemberLocalAddr/],
  ["--feature-gates=AllAlpha=true", /SetMemberLocalAddr/],
  ["--logger=capnslog", /lines are structured/],
];

for (const [argument, consequence] of idle) {
  test(`${argument} is accepted with a warning`, async () => {
    const { warnings } = await runIn({ argv: [argument] });
    const messages = warnings.map(({ message }) => message).join("\n");
    assert.match(messages, /^a setting has no effect here: /m);
    assert.match(messages, consequence);
  });
}

test("settings that are fine for upstream etcd and mean nothing here cause no warning", async () => {
  const silent = [
    "--socket-reuse-port",
    "--metrics=",
    "--metrics=Basic",
    "--initial-cluster-state=",
    "--auto-compaction-retention=",
    "--auto-compaction-mode=",
    "--tls-min-version=",
    "--v2-deprecation=",
    "--enable-v2",
    "--discovery-fallback=proxy",
  ];
  for (const argument of silent) {
    assert.deepEqual((await runIn({ argv: [argument] })).warnings, [], argument);
  }
});
