// Host names and addresses as the SANs of a certificate (RFC 5280, 4.2.1.6).

import { isIP, SocketAddress } from "node:net";
import { domainToASCII } from "node:url";
import { invalidArgument } from "../error.ts";
import { memberSan } from "./signing.ts";

/** Go also accepts underscores, which container networks use. */
const label = "(?!-)[a-z0-9_-]{1,63}";
const dnsName = new RegExp(`^(\\*\\.)?${label}(\\.${label})*$`, "i");
const dnsNameLengthMax = 253;

/** Converts brackets, IPv6 with a dotted end and international names. @throws {AdminError} for what is no host */
export function normalizeHost(given: string): string {
  const bare = given.replace(/^\[(.*)\]$/, "$1");
  if (isIP(bare) === 4) return bare;
  if (isIP(bare) === 6 && !bare.includes("%")) {
    const { address } = new SocketAddress({ address: bare, family: "ipv6" });
    return /^::ffff:([\d.]+)$/.exec(address)?.[1] ?? new URL(`http://[${bare}]`).hostname.slice(1, -1);
  }
  const name = (/^[ -~]*$/.test(given) ? given : domainToASCII(given)).replace(/\.$/, "");
  if (name.toLowerCase() === memberSan) throw invalidArgument(`the host name ${memberSan} is reserved`);
  if (dnsName.test(name) && name.length <= dnsNameLengthMax && !/^[\d.]+$/.test(name)) return name;
  throw invalidArgument(`a host must be an IP address or a DNS name, without a port or zone: ${JSON.stringify(given)}`);
}
