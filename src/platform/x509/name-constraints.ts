// The names for which a CA may issue certificates (RFC 5280, 4.2.1.10). As in Go, only SANs are constrained.
//
//   NameConstraints ::= SEQUENCE { permitted [0] Subtrees OPTIONAL, excluded [1] Subtrees OPTIONAL }
//   Subtrees ::= SEQUENCE OF SEQUENCE { base GeneralName, ... }
import { isIP } from "node:net";
import { formatIp, unmapIp } from "../address/index.ts";
import { DerReader } from "./der-reader.ts";
import { type AlternativeNames, type GeneralNames, readGeneralNames } from "./general-names.ts";
import { isDomain, isDomainConstraint, parseMailbox, parseUriHost } from "./name-syntax.ts";

/** Each IP address is followed by its mask, and each URI is a domain. */
export interface NameConstraints {
  readonly permitted: GeneralNames;
  readonly excluded: GeneralNames;
}

/** @throws {SyntaxError} */
export function readNameConstraints(extension: DerReader): NameConstraints {
  const reader = extension.enter();
  const [permitted, excluded] = [0xa0, 0xa1].map((tag) => reader.optional(tag) ?? Buffer.alloc(0)) as [Buffer, Buffer];
  if (!reader.isAtEnd || !extension.isAtEnd) throw new SyntaxError("unexpected ASN.1 structure");
  if (permitted.length + excluded.length === 0) throw new SyntaxError("no constraint");
  return { permitted: parseSubtrees(permitted), excluded: parseSubtrees(excluded) };
}

function parseSubtrees(content: Buffer): GeneralNames {
  const names = readGeneralNames(new DerReader(content).all((subtrees) => subtrees.enter().any()));
  const isValid =
    names.dnsNames.every(isDomainConstraint) &&
    names.ipAddresses.every(isNetwork) &&
    names.emails.every((text) => (text.includes("@") ? parseMailbox(text) !== undefined : isDomainConstraint(text))) &&
    names.uris.every((text) => isIP(text) === 0 && isDomainConstraint(text));
  if (!isValid) throw new SyntaxError("invalid constraint");
  return names;
}

function isNetwork(bytes: Buffer): boolean {
  const mask = [...bytes.subarray(bytes.length / 2)].map((byte) => byte.toString(2).padStart(8, "0")).join("");
  return (bytes.length === 8 || bytes.length === 32) && /^1*0*$/.test(mask);
}

/** The first name that the constraints do not allow. A name that cannot be compared with them is not allowed. */
export function findForbiddenName(
  { dnsNames, ipAddresses, emails, uris }: AlternativeNames,
  { permitted, excluded }: NameConstraints,
): string | undefined {
  const isAllowed = <Kind extends keyof AlternativeNames>(
    kind: Kind,
    matches: (constraint: GeneralNames[Kind][number], isExclusion: boolean) => boolean,
  ): boolean =>
    (permitted[kind].length === 0 || permitted[kind].some((constraint) => matches(constraint, false))) &&
    !excluded[kind].some((constraint) => matches(constraint, true));
  const address = ipAddresses.find((bytes) => {
    const nearest = findNearestNetwork(bytes, permitted.ipAddresses);
    return !isAllowed(
      "ipAddresses",
      (network, isExclusion) => (isExclusion || network === nearest) && isInNetwork(bytes, network),
    );
  });
  if (address !== undefined) return formatIp(address);
  return (
    dnsNames.find((name) => !isDomain(name) || !isAllowed("dnsNames", matchDomain(name))) ??
    uris.find((uri) => {
      const host = parseUriHost(uri);
      const isName = host !== "" && isDomain(host) && !host.startsWith("[") && isIP(host) === 0;
      return !isName || !isAllowed("uris", matchDomain(host));
    }) ??
    emails.find((email) => {
      const mailbox = parseMailbox(email);
      if (mailbox === undefined) return true;
      return !isAllowed("emails", (constraint, isExclusion) => {
        const exact = parseMailbox(constraint);
        if (exact === undefined) return matchDomain(mailbox.domain)(constraint, isExclusion);
        return exact.local === mailbox.local && exact.domain === mailbox.domain;
      });
    })
  );
}

/**
 * Returns the one permitted network with which Go compares an address. That is the last network that starts at or
 * before the address, ignoring networks nested in another. The choice matters if a network has host bits set or is
 * IPv4-mapped. Excluded networks do not use this function, and are all compared.
 */
function findNearestNetwork(address: Buffer, networks: readonly Buffer[]): Buffer | undefined {
  const { length } = address;
  const outer: Buffer[] = [];
  for (const network of networks.filter((other) => other.length === 2 * length).sort(Buffer.compare)) {
    const first = network.subarray(0, length);
    const last = Buffer.from(first.map((byte, at) => byte | ~network[length + at]!));
    const before = outer.at(-1);
    if (before === undefined || !isInNetwork(first, before) || !isInNetwork(last, before)) outer.push(network);
  }
  return outer.findLast((network) => network.subarray(0, length).compare(address) <= 0) ?? outer[0];
}

/** An IPv4-mapped IPv6 address matches no IPv4 network, and only those IPv6 networks that are IPv4-mapped too. */
function isInNetwork(address: Buffer, network: Buffer): boolean {
  if (network.length !== 2 * address.length) return false;
  const [base, mask] = [network.subarray(0, address.length), network.subarray(address.length)];
  if (unmapIp(base).length !== unmapIp(address).length) return false;
  return address.every((byte, at) => ((byte ^ base[at]!) & mask[at]!) === 0);
}

/** Returns a test of `domain` against a constraint. A wildcard is excluded if any name that it covers is excluded. */
function matchDomain(domain: string): (constraint: string, isExclusion: boolean) => boolean {
  const name = domain.toLowerCase();
  const parent = (text: string) => /\..*/.exec(text)?.[0];
  return (given, isExclusion) => {
    const constraint = given.toLowerCase();
    if (constraint === "" || name === constraint) return true;
    if (name.endsWith(constraint.startsWith(".") ? constraint : `.${constraint}`)) return true;
    return isExclusion && name.startsWith("*") && parent(name) !== undefined && parent(name) === parent(constraint);
  };
}
