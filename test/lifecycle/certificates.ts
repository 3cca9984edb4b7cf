// What must hold for the certificates of a site once it has settled.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { dayMs, type Site } from "./site.ts";

/** Renewal is due with a third of a year left. */
const daysLeftMin = 121;

/** Every machine trusts the same CAs, every member has the CA, and no certificate is due or of another CA. */
export async function awaitCurrentCertificates(site: Site): Promise<void> {
  const check = async () => {
    const [first] = site.members;
    const signing = first!.certificate("ca.crt")!;
    for (const host of [...site.members, site.proxy]) {
      const { name } = host;
      assert.equal(readFileSync(host.at("pki/ca.crt"), "utf8"), readFileSync(first!.at("pki/ca.crt"), "utf8"), name);
      const isProxy = host === site.proxy;
      for (const suffix of isProxy ? ["-proxy.pem"] : [".crt", "-admin.pem", "-backup.pem"]) {
        const certificate = host.certificate(name + suffix)!;
        assert.ok(certificate.verify(signing.publicKey), `${name}${suffix} is of another CA`);
        const daysLeft = (certificate.validToDate.getTime() - site.nowMs) / dayMs;
        assert.ok(daysLeft >= daysLeftMin, `${name}${suffix} has ${daysLeft} days left`);
      }
      if (isProxy) continue;
      const { issued } = JSON.parse(readFileSync(host.at("pki/authority.json"), "utf8"));
      for (const other of [...site.members, site.proxy]) {
        const { serialNumber } = other.certificate(other.name + (other === site.proxy ? "-proxy.pem" : ".crt"))!;
        const record = issued.find((one: { serialNumber: string }) => one.serialNumber === serialNumber);
        assert.ok(
          record?.confirmedStep >= 0 && !record.revokedAt,
          `${name} knows ${other.name} as ${JSON.stringify(record)}`,
        );
      }
    }
    return true;
  };
  await eventually("all certificates are current", check, hangTimeout);
}
