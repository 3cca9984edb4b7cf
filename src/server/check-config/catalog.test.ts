import assert from "node:assert/strict";
import { test } from "node:test";
import { checkConfigCatalog } from "./catalog.ts";

/** Scripts depend on these: add codes, but never rename or remove one. */
const codes = `
  advertise-loopback advertise-wildcard auth-token-invalid
  bootstrap-discovery bootstrap-even bootstrap-host-unresolved bootstrap-ignored bootstrap-join
  bootstrap-join-alone bootstrap-new bootstrap-proxy bootstrap-single certificate-expired certificate-expiring
  certificate-rejected
  certificate-host-mismatch certificate-not-yet-valid certificate-valid clock-behind-data clock-implausible clock-ok
  data-dir-conflict data-dir-damaged data-dir-empty data-dir-for-proxy
  data-dir-foreign-files data-dir-import-pending
  data-dir-member data-dir-missing
  data-dir-needs-repair data-dir-permissive data-dir-proxy data-dir-restore-unfinished
  data-dir-unreadable data-dir-unusable data-dir-upstream
  directory-inaccessible directory-not-creatable disk-space-low disk-space-ok host-user-exposed
  key-mismatch key-world-readable
  limits-file-invalid listen-failed listen-in-use-by-member listen-ok listen-overlap
  listen-privileged-port listen-unencrypted
  log-output-unusable peers-file-unwritable renewal-inaccessible renewal-read-only
  sandbox-read-only setting-invalid setting-warning settings-file-unreadable socket-not-creatable socket-path-occupied
  socket-path-too-long tls-file-invalid tls-file-unreadable tls-suites-unavailable
  cluster-differs role-differs sandbox-forbids-jit sandbox-hides sandbox-kills settings-file-missing
  data-dir-doubtful unit-directory-linked unit-not-reloaded unit-program-differs unit-settings-computed
`;

test("finding codes are stable", () => {
  assert.deepEqual(Object.keys(checkConfigCatalog).sort(), codes.trim().split(/\s+/).sort());
});
