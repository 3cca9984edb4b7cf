// This machine's resolver, including its hosts file. Node's modules are loaded on first use, to keep the start fast.
import { isIP } from "node:net";
import { canonicalHost, isLoopback, parseIp } from "./ip.ts";
import { lookupAddresses, shareLookups } from "./lookups.ts";

const dns = () => process.getBuiltinModule("node:dns/promises");
const lookupFirstName = shareLookups((address) => dns().lookupService(address, 0));

/** Resolves a host name to its addresses. If there are none, it may either reject or return an empty list. */
export type LookupHost = (host: string) => Promise<readonly string[]>;

/**
 * All addresses of both families, in canonical form.
 * @throws the resolver's error
 */
export async function lookupHost(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [canonicalHost(host)];
  return (await lookupAddresses(host)).map(({ address }) => canonicalHost(address));
}

/**
 * Resolves a host name to a single address. Like Go, it prefers IPv4.
 * @throws the resolver's error
 */
export async function lookupOneAddress(host: string): Promise<string> {
  const addresses = await lookupHost(host);
  return addresses.find((address) => isIP(address) === 4) ?? addresses[0]!;
}

/**
 * All names of an address (Go: LookupAddr). The C library returns only the first, so the hosts file and the PTR records
 * are read too. A caller that stops early does not wait for DNS.
 */
export async function* lookupNames(address: string): AsyncGenerator<string> {
  const { readFile } = process.getBuiltinModule("node:fs/promises");
  const listed = findHostsNames(await readFile("/etc/hosts", "utf8").catch(() => ""), address);
  yield* listed;
  const first = await lookupFirstName(address).catch(() => undefined);
  if (first === undefined) return;
  yield first.hostname;
  const bytes = parseIp(address);
  if (listed.length > 0 || bytes === undefined) return;
  yield* await dns()
    .resolvePtr(formatPtrName(bytes))
    .catch(() => []);
}

/** The names and aliases of an address, from every line of a hosts file. */
export function findHostsNames(hostsText: string, address: string): string[] {
  const wanted = canonicalHost(address);
  return hostsText.split("\n").flatMap((line) => {
    const [listed = "", ...names] = line.split("#")[0]!.trim().split(/\s+/);
    return canonicalHost(listed) === wanted ? names : [];
  });
}

/** Returns the name for a reverse DNS lookup (RFC 1035 section 3.5 and RFC 3596 section 2.5). */
export function formatPtrName(address: Buffer): string {
  if (address.length === 4) return `${[...address].reverse().join(".")}.in-addr.arpa`;
  return `${[...address.toString("hex")].reverse().join(".")}.ip6.arpa`;
}

/** Whether this is a loopback address or that of a network interface. Names other than `localhost` are not resolved. */
export function isThisMachine(host: string): boolean {
  if (isLoopback(host)) return true;
  const own = Object.values(process.getBuiltinModule("node:os").networkInterfaces()).flatMap((list = []) => list);
  return own.some(({ address }) => canonicalHost(address) === canonicalHost(host));
}
