// IP addresses and their many spellings, by the rules of Go's net package.
import { isIP } from "node:net";
import { unbracketHost } from "./host-port.ts";

const mappedPrefix = "00000000000000000000ffff";

/** The bytes of an IP address; undefined for anything else, and for an address with a zone. */
export function parseIp(text: string): Buffer | undefined {
  const family = isIP(text);
  if (family === 4) return Buffer.from(text.split(".").map(Number));
  if (family === 0 || text.includes("%")) return undefined;
  // The URL parser normalizes the address to hexadecimal groups, even if the text ends in a dotted IPv4 address.
  const [head = [], tail = []] = new URL(`http://[${text}]`).hostname
    .slice(1, -1)
    .split("::")
    .map((half) => half.split(":").filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill(""), ...tail];
  return Buffer.from(groups.map((group) => group.padStart(4, "0")).join(""), "hex");
}

/** Converts an IPv4-mapped IPv6 address such as `::ffff:10.0.0.1` to IPv4. Other addresses are returned unchanged. */
export function unmapIp(address: Buffer): Buffer {
  return address.length === 16 && address.toString("hex", 0, 12) === mappedPrefix ? address.subarray(12) : address;
}

export function formatIp(address: Buffer): string {
  const bytes = unmapIp(address);
  if (bytes.length === 4) return bytes.join(".");
  // The URL parser abbreviates the address as RFC 5952 requires.
  return unbracketHost(new URL(`http://[${bytes.toString("hex").match(/..../g)!.join(":")}]`).hostname);
}

/**
 * Normalizes the spelling of an address or host name. A trailing dot is kept, because it disables the search domains.
 */
export function canonicalHost(host: string): string {
  const [, bare = "", zone = ""] = /^([^%]*)(.*)$/s.exec(unbracketHost(host))!;
  const address = parseIp(bare);
  return (address === undefined ? bare.toLowerCase() : formatIp(address)) + zone;
}

/** Reports whether the host is a loopback address or `localhost`. Other names are not resolved. */
export function isLoopback(host: string): boolean {
  const canonical = canonicalHost(host);
  return canonical === "localhost" || canonical === "::1" || (isIP(canonical) === 4 && canonical.startsWith("127."));
}

/** Whether a listener on this host accepts connections at every address of the machine. */
export function isWildcard(host: string): boolean {
  return ["", "0.0.0.0", "::"].includes(canonicalHost(host));
}
