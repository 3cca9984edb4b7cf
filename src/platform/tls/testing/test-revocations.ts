import { issueRevocationList } from "../issue-revocation-list.ts";
import { aroundNow, type TestCa } from "./test-ca.ts";

/** A certificate revocation list as DER, with these serial numbers in hexadecimal. */
export function revocationList({ certificate, issuer }: TestCa, serialNumbers: readonly string[]): Buffer {
  const { from, to: nextUpdate } = aroundNow();
  const revoked = serialNumbers.map((serialNumber) => ({ serialNumber, at: from }));
  const ca = { certificate, privateKey: issuer.privateKey };
  return issueRevocationList(ca, { revoked, number: 1, from, nextUpdate });
}
