// Host names and addresses as the SANs of a certificate (RFC 5280, 4.2.1.6).

import { domainToASCII } from "node:url";
import { formatIp, parseIp, unbracketHost } from "../../platform/address/index.ts";
import { invalidArgument } from "../error.ts";
import { memberSan } from "./signing.ts";

/** Go also accepts underscores, which container networks use. */
const label = "(?!-)[a-z0-9_-]{1,63}";
const dnsName = new RegExp(`^(\\*\\.)?${label}(\\.${label})*$`, "i");
const dnsNameLengthMax = 253;

/**
 * Returns the form of a host that goes into a SAN: an IP address in canonical form without brackets, or a DNS name in
 * ASCII without a trailing dot.
 * @throws {AdminError} if the host is invalid or reserved
 */
export function normalizeHost(given: string): string {
  const address = parseIp(unbracketHost(given));
  if (address !== undefined) return formatIp(address);
  const name = (/^[ -~]*$/.test(given) ? given : domainToASCII(given)).replace(/\.$/, "");
  if (name.toLowerCase() === memberSan) throw invalidArgument(`the host name ${memberSan} is reserved`);
  if (dnsName.test(name) && name.length <= dnsNameLengthMax && !/^[\d.]+$/.test(name)) return name;
  throw invalidArgument(`a host must be an IP address or a DNS name, without a port or zone: ${JSON.stringify(given)}`);
}
