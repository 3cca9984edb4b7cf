import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../base/testing/fast-check.ts";
import { ConfigError } from "./config-error.ts";

test("the message names the setting, its value, where that came from and what is allowed", () => {
  const error = new ConfigError({
    setting: "heartbeat-interval",
    given: "0",
    source: { kind: "environment", variable: "ETCD_HEARTBEAT_INTERVAL" },
    reason: "--heartbeat-interval must be >0 (set to 0ms)",
    allowed: "a positive integer (milliseconds)",
    exitCode: 1,
  });
  assert.equal(
    error.message,
    "Cannot start: --heartbeat-interval must be >0 (set to 0ms): " +
      'value "0" from environment ETCD_HEARTBEAT_INTERVAL, allowed: a positive integer (milliseconds)',
  );
});

test("the message stays one line, whatever was given", async () => {
  const outside = fc.string({ unit: "binary" });
  await fc.assert(
    fc.property(outside, outside, outside, (given, reason, path) => {
      const source = { kind: "file", style: "yaml", path, line: 1, key: given } as const;
      const facts = { setting: given, given, source, reason, allowed: "x", exitCode: 1 } as const;
      assert.ok(!/[\p{Cc}\u2028\u2029]/u.test(new ConfigError(facts).message));
    }),
  );
});

test("a very long value is truncated in the message and kept in the error", () => {
  const given = "x".repeat(100_000);
  const source = { kind: "argument" } as const;
  const error = new ConfigError({ setting: "name", given, source, reason: "no", allowed: "", exitCode: 2 });
  assert.ok(error.message.length < 400);
  assert.equal(error.given.length, 100_000);
});
