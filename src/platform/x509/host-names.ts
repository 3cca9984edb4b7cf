// Whether a certificate is valid for a host, by the rules of Go's VerifyHostname. The CN does not count.
import { parseIp, unbracketHost, unmapIp } from "../address/index.ts";

export interface HostNames {
  readonly dnsNames: readonly string[];
  /** 4 or 16 bytes each. */
  readonly ipAddresses: readonly Buffer[];
}

export function matchesHostName({ dnsNames, ipAddresses }: HostNames, host: string): boolean {
  const address = parseIp(unbracketHost(host));
  if (address !== undefined) return ipAddresses.some((other) => unmapIp(other).equals(unmapIp(address)));
  const name = host.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return dnsNames.some((pattern) => matchesPattern(pattern.toLowerCase(), name));
}

/** A wildcard matches exactly one label. A name that is not a valid host name, such as `a:b`, matches only itself. */
function matchesPattern(pattern: string, name: string): boolean {
  const labels = name.replace(/\.$/, "").split(".");
  const wanted = pattern.split(".");
  const literalFrom = wanted.length > 1 && wanted[0] === "*" ? 1 : 0;
  if (![...labels, ...wanted.slice(literalFrom)].every((label) => /^\w[\w-]*$/.test(label))) {
    return pattern === name && name !== "" && name !== ".";
  }
  return labels.length === wanted.length && wanted.every((label, at) => at < literalFrom || label === labels[at]);
}
