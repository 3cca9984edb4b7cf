import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { parseSans } from "../../../src/platform/tls/certificate-names.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

test("a certificate with an empty SAN extension, for which Node throws, has no SANs", async (t) => {
  const { cert } = await new RsaCa(await temporaryDirectory(t)).issue("client", {});
  assert.deepEqual(Object.values(parseSans(new X509Certificate(readFileSync(cert)))), [[], []]);
});
