// Whether a certificate is valid for a host, by the rules of Go's VerifyHostname. The CN does not count.
import { isIP, SocketAddress } from "node:net";

export interface HostNames {
  readonly dnsNames: readonly string[];
  /** 4 or 16 bytes each. */
  readonly ipAddresses: readonly Buffer[];
}

const mappedPrefix = "00000000000000000000ffff";

export function matchesHostName({ dnsNames, ipAddresses }: HostNames, host: string): boolean {
  const address = parseIp(host.replace(/^\[(.+)\]$/, "$1"));
  if (address !== undefined) return ipAddresses.some((other) => unmapIp(other).equals(unmapIp(address)));
  const name = host.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return dnsNames.some((pattern) => matchesPattern(pattern.toLowerCase(), name));
}

/** A wildcard matches one label. Names that are no host names, such as `a:b`, match only themselves. */
function matchesPattern(pattern: string, name: string): boolean {
  const labels = name.replace(/\.$/, "").split(".");
  const wanted = pattern.split(".");
  const literalFrom = wanted.length > 1 && wanted[0] === "*" ? 1 : 0;
  if (![...labels, ...wanted.slice(literalFrom)].every((label) => /^\w[\w-]*$/.test(label))) {
    return pattern === name && name !== "" && name !== ".";
  }
  return labels.length === wanted.length && wanted.every((label, at) => at < literalFrom || label === labels[at]);
}

/** The bytes of an IP address; undefined for anything else, and for an address with a zone. */
export function parseIp(text: string): Buffer | undefined {
  const family = isIP(text);
  if (family === 4) return Buffer.from(text.split(".").map(Number));
  if (family === 0 || text.includes("%")) return undefined;
  // A URL has only hexadecimal groups, also where the text ends in an IPv4 address.
  const [head = [], tail = []] = new URL(`http://[${text}]`).hostname
    .slice(1, -1)
    .split("::")
    .map((half) => half.split(":").filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill(""), ...tail];
  return Buffer.from(groups.map((group) => group.padStart(4, "0")).join(""), "hex");
}

/** `::ffff:10.0.0.1` is `10.0.0.1`. */
export function unmapIp(address: Buffer): Buffer {
  return address.length === 16 && address.toString("hex", 0, 12) === mappedPrefix ? address.subarray(12) : address;
}

export function formatIp(address: Buffer): string {
  const bytes = unmapIp(address);
  if (bytes.length === 4) return bytes.join(".");
  return new SocketAddress({ family: "ipv6", address: bytes.toString("hex").match(/..../g)!.join(":") }).address;
}
