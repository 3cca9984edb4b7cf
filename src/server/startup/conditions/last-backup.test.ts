import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { findMetricsFile } from "./last-backup.ts";

test("a member reads the metrics file of its own backup unit, and none outside the packaged units", () => {
  const findInUnit = (name: string): string | undefined =>
    /METRICS_FILE=(.*)/.exec(readFileSync(new URL(`../../../../systemd/${name}`, import.meta.url), "utf8"))?.[1];
  assert.equal(findMetricsFile({ RUNTIME_DIRECTORY: "/run/etcd/etcd" }), findInUnit("etcd-backup.service"));
  assert.equal(findMetricsFile({ RUNTIME_DIRECTORY: "/run/etcd/etcd@%i" }), findInUnit("etcd-backup@.service"));
  assert.equal(findMetricsFile({ RUNTIME_DIRECTORY: "/run/etcd/other" }), undefined);
  assert.equal(findMetricsFile({}), undefined);
});
