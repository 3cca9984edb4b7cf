// The syntax of the names in SANs and name constraints, as far as Go checks it.
import { isIP } from "node:net";

/** Accepts the empty string, or labels of printable ASCII without a trailing dot. */
export function isDomain(text: string): boolean {
  return text === "" || text.split(".").every((label) => /^[!-~]+$/.test(label));
}

/** A constraint is a domain, with a leading dot if it covers only the subdomains. */
export function isDomainConstraint(text: string): boolean {
  return text !== "." && isDomain(text.replace(/^\./, ""));
}

interface Mailbox {
  /** The part before the "@", with quotes and escapes removed. */
  readonly local: string;
  /** The part after the "@", in lower case. */
  readonly domain: string;
}

/** RFC 2821, 4.1.2: a quoted string or atoms, then the domain. */
const mailboxShape = /^(?:"((?:[^\0\t\n\r"\\]|\\[^\0\n\r])*)"|((?:[\w!#$%&'*+/=?^`{|}~.-]|\\.)+))@(.*)$/s;

export function parseMailbox(text: string): Mailbox | undefined {
  const [, quoted, atoms, domain] = mailboxShape.exec(text) ?? [];
  if (domain === undefined || !isDomain(domain)) return undefined;
  const local = (quoted ?? atoms!).replace(/\\(.)/gs, "$1");
  if (atoms !== undefined && local.split(".").includes("")) return undefined;
  return { local, domain: domain.toLowerCase() };
}

/** RFC 3986, appendix B. */
const uriParts = /^(?:([A-Za-z][A-Za-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?[^#]*)?(?:#(.*))?$/s;
const authorityParts = /^(?:([\w.:~!$&'()*+,;=%@-]*)@)?(\[[\dA-Fa-f:.]+\]|[\w.~!$&'()*+,;=<>"-]*)(:\d*)?$/;
const brokenEscape = /%(?![\dA-Fa-f]{2})/;

/**
 * The host of a URI without its port; empty if it has none. Unlike Go, it rejects escapes and IPv6 zones in the host.
 * @throws {SyntaxError}
 */
export function parseUriHost(uri: string): string {
  const [, scheme, authority = "", path = "", fragment = ""] = uriParts.exec(uri) ?? [];
  const [, user = "", host, port = ""] = authorityParts.exec(authority) ?? [];
  const isOpaque = scheme !== undefined && !path.startsWith("/");
  const isValid =
    /^[ -~]*$/.test(uri) &&
    host !== undefined &&
    isDomain(host + port) &&
    (!host.startsWith("[") || isIP(host.slice(1, -1)) === 6) &&
    (scheme !== undefined || !/^[^/]*:/.test(path)) &&
    ![user, isOpaque ? "" : path, fragment].some((part) => brokenEscape.test(part));
  if (!isValid) throw new SyntaxError(`invalid URI ${JSON.stringify(uri)}`);
  return host;
}
