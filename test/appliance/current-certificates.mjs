// current-certificates.mjs <milliseconds that the clock is ahead> <CA> <file>...: fails unless the certificate in every
// file is signed by that CA, and in the first two thirds of its lifetime.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";

const [aheadMs, ca, ...files] = process.argv.slice(2);
const nowMs = Date.now() + Number(aheadMs);
const load = (path) => new X509Certificate(readFileSync(path));

for (const path of files) {
  const certificate = load(path);
  assert.ok(certificate.verify(load(ca).publicKey), `${path} is of another CA`);
  const [fromMs, toMs] = [certificate.validFromDate.getTime(), certificate.validToDate.getTime()];
  const used = (nowMs - fromMs) / (toMs - fromMs);
  assert.ok(used >= 0 && used < 2 / 3, `${path} is valid from ${certificate.validFrom} to ${certificate.validTo}`);
}
