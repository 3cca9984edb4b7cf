import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../base/testing/fast-check.ts";
import { effectiveSettingsFields } from "./effective-log.ts";
import { rejectionIn, runIn } from "./testing/resolve-in-test.ts";

const path = "/etc/etcd/etcd.conf";
const level = fc.option(fc.constantFrom("m1", "m2", "m3"), { nil: undefined });

test("flag wins over file, file over environment, environment over default", async () => {
  const style = fc.constantFrom("yaml", "environment");
  await fc.assert(
    fc.property(level, level, level, style, async (flag, environment, file, fileStyle) => {
      const other = fileStyle === "yaml" ? "max-wals: 5\n" : "ETCD_MAX_WALS=5\n";
      const line = fileStyle === "yaml" ? `name: ${file}\n` : `ETCD_NAME=${file}\n`;
      const { settings, provenance, warnings } = await runIn({
        argv: [`--config-file=${path}`, ...(flag === undefined ? [] : [`--name=${flag}`])],
        env: environment === undefined ? {} : { ETCD_NAME: environment },
        file: { path, text: file === undefined ? other : line },
      });
      const given = [flag, file, environment].filter((value) => value !== undefined);
      assert.equal(settings.name, given[0] ?? "default");
      const kinds = { flag, file, environment, default: "default" };
      const expected = Object.entries(kinds).find(([, value]) => value !== undefined)?.[0];
      assert.equal(provenance.name.source.kind, expected);
      const different = given.filter((value) => value !== given[0]);
      assert.equal(warnings.length, different.length);
    }),
  );
});

test("the same value given twice causes no warning, as unit files may pass a variable on", async () => {
  const { warnings } = await runIn({
    argv: ["--name=m1", "--grpc-keepalive-timeout=1m"],
    env: { ETCD_NAME: "m1", ETCD_GRPC_KEEPALIVE_TIMEOUT: "60s" },
  });
  assert.deepEqual(warnings, []);
});

test("if values differ, the higher-precedence source wins, and a warning names both", async () => {
  const { warnings } = await runIn({ argv: ["--name=m1"], env: { ETCD_NAME: "m2" } });
  assert.deepEqual(warnings, [
    {
      message: "a setting is given twice with different values",
      fields: {
        setting: "name",
        used: "m1",
        "used-from": "flag --name",
        ignored: "m2",
        "ignored-from": "environment ETCD_NAME",
      },
    },
  ]);
});

test("of two values from one source the later one wins, with a warning", async () => {
  const { settings, warnings } = await runIn({ argv: ["--name=m1", "-name", "m2"] });
  assert.equal(settings.name, "m2");
  assert.equal(warnings.length, 1);
});

test("an old name alone sets the setting", async () => {
  const { settings, provenance } = await runIn({ env: { ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION: "1s" } });
  assert.equal(settings.warningApplyDurationMs, 1000);
  assert.equal(provenance.warningApplyDurationMs.flag, "experimental-warning-apply-duration");
});

test("an old and a new name with the same value cause no warning", async () => {
  const { warnings } = await runIn({
    argv: ["--warning-apply-duration=1s", "--experimental-warning-apply-duration=1000ms"],
  });
  assert.deepEqual(warnings, []);
});

test("an old and a new name with different values abort startup", async () => {
  const older = "--experimental-warning-apply-duration=2s";
  const newer = "--warning-apply-duration=1s";
  for (const argv of [
    [older, newer],
    [newer, older],
  ]) {
    const error = await rejectionIn({ argv });
    assert.match(
      error.message,
      /cannot set --experimental-warning-apply-duration and --warning-apply-duration at the same time, please use --warning-apply-duration only/,
    );
    assert.match(error.message, /value "1s" from flag --warning-apply-duration/);
  }
});

test("a feature gate sets the setting that it replaces, and a contradiction aborts startup", async () => {
  const { settings } = await runIn({ argv: ["--feature-gates=TxnModeWriteWithSharedBuffer=false"] });
  assert.equal(settings.txnModeWriteWithSharedBuffer, false);
  const error = await rejectionIn({
    argv: ["--feature-gates=TxnModeWriteWithSharedBuffer=false"],
    env: { ETCD_EXPERIMENTAL_TXN_MODE_WRITE_WITH_SHARED_BUFFER: "true" },
  });
  assert.match(error.message, /please use --feature-gates only/);
});

test("an invalid value aborts startup even if a higher-precedence source overrides it", async () => {
  const error = await rejectionIn({ argv: ["--max-txn-ops=5"], env: { ETCD_MAX_TXN_OPS: "many" } });
  assert.equal(error.exitCode, 1);
  assert.match(error.message, /value "many" from environment ETCD_MAX_TXN_OPS, allowed: a non-negative/);
});

test("an invalid flag exits with code 2 if etcd finds it while parsing, and with 1 otherwise", async () => {
  assert.equal((await rejectionIn({ argv: ["--max-txn-ops=many"] })).exitCode, 2);
  assert.equal((await rejectionIn({ argv: ["--discovery-fallback=most"] })).exitCode, 2);
  assert.equal((await rejectionIn({ argv: ["--tls-min-version=SSL3"] })).exitCode, 1);
  assert.equal((await rejectionIn({ argv: ["--initial-cluster=a"] })).exitCode, 1);
});

test("a secret is never shown", async () => {
  const resolved = await runIn({ argv: ["--discovery-password=sesame"] });
  assert.equal(resolved.provenance.discoveryPassword.given, "***");
  assert.ok(!JSON.stringify(effectiveSettingsFields(resolved)).includes("sesame"));
});

test("a value with a NUL character is rejected", async () => {
  assert.match((await rejectionIn({ argv: ["--data-dir=/x\0y"] })).message, /NUL character/);
});

test("a variable that is invalid, or contradicts the file, does not stop a start from a file", async () => {
  const { settings, warnings } = await runIn({
    argv: ["--config-file=f"],
    env: {
      ETCD_MAX_TXN_OPS: "many",
      ETCD_DISCOVERY_SRV: "example.com",
      ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION: "2s",
      ETCD_SNAPSHOT_COUNT: "7",
    },
    file: { path: "f", text: "initial-cluster: default=http://a:1\nwarning-apply-duration: 1s\n" },
  });
  assert.equal(settings.maxTxnOps, 128);
  assert.equal(settings.discoverySrv, "");
  assert.equal(settings.warningApplyDurationMs, 1000);
  assert.equal(settings.snapshotCount, 7);
  assert.deepEqual(
    warnings.map(({ fields }) => fields.from ?? fields["ignored-from"]),
    [
      "environment ETCD_MAX_TXN_OPS",
      "environment ETCD_DISCOVERY_SRV",
      "environment ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION",
    ],
  );
});

test("a variable that requires TLS is not ignored beside a file", async () => {
  const file = { path: "f", text: "name: m1\n" };
  const env = { ETCD_CERT_FILE: "a", ETCD_KEY_FILE: "b" };
  const { settings } = await runIn({ argv: ["--config-file=f"], env, file });
  assert.deepEqual([settings.certFile, settings.keyFile], ["a", "b"]);
});
