import assert from "node:assert/strict";
import { test } from "node:test";
import { doctorCatalog, finding } from "./catalog.ts";

/** Scripts depend on these: add codes, but never rename or remove one. */
const codes = `
  clock-differs data-damaged data-disputed data-diverged data-failing-disk data-repaired data-repairing disk-full
  disk-nearly-full disk-slow hash-mismatch hashes-disputed hashes-ok hashes-unknown peers-unreachable proxy-no-leader
  proxy-no-members quorum-unknown release-differs restart-pending setting-differs proxies-cloned member-cloned
  renewal-blocked machine-lost data-kept keys-left root-certificate-left
  access-unrestricted certificate-rejected compaction-missing service-not-enabled
  alarm-corrupt alarm-nospace alarms-none backend-commit-ok backend-commit-slow backup-missing backup-not-configured
  cors-allows-all login-required peer-urls-dead service-status settings-peer-urls-differ settings-unchecked settings-unstartable
  backup-copy-failed backup-future backup-unverified backup-not-enabled backup-pending backup-of-cluster
  backup-recent backup-stale backup-unreadable certificate-expired certificate-expiring certificate-valid clock-skew
  clocks-ok clocks-unknown cluster-id-mismatch connection-unencrypted database-fragmented database-near-quota
  database-size-ok file-descriptors-high leader-mismatch member-unstarted members-not-queried metrics-unavailable
  quorum-lost quorum-ok server-error server-no-leader server-unreachable tls-verification-disabled versions-mixed
  versions-ok voters-even voters-ok voters-single voters-too-many wal-fsync-ok wal-fsync-slow
  recorder-behind recorder-copy-failed recorder-current recorder-stopped client-memory-high cpu-wait-high
  admin-locked-out cluster-differs proxy-cluster-differs role-differs settings-unreadable
  backup-unit-hidden service-unit-hidden
`;

test("finding codes are stable", () => {
  assert.deepEqual(Object.keys(doctorCatalog).sort(), codes.trim().split(/\s+/).sort());
});

test("a finding has its code and parameters in addition to its text", () => {
  assert.deepEqual(finding("wal-fsync-ok", "m1", { p99Ms: 8 }), {
    severity: "fine",
    about: "m1",
    text: "WAL fsync p99 is 8 ms",
    code: "wal-fsync-ok",
    params: { p99Ms: 8 },
  });
  assert.deepEqual(finding("alarms-none", "cluster").params, {});
});
