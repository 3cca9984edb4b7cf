// URLs as etcd accepts them: a scheme, an address, and nothing after it.
//   http://host:port   https://host:port   unix://path   unixs://path   (IPv6 hosts in brackets)
// The error messages are etcd's.
import { type HostPort, parseHostPort, stripPort, unbracketHost } from "./host-port.ts";
import { canonicalHost } from "./ip.ts";

export interface TcpUrl {
  readonly kind: "tcp";
  readonly scheme: "http" | "https";
  /** A name or an address, IPv6 without its brackets; empty when only a port was given. */
  readonly host: string;
  /** 0 to 65535; 0 lets the system choose. */
  readonly port: number;
  /**
   * The URL with its host spelled as given, because member IDs are hashes of this text. Compare it with `includesUrl`.
   */
  readonly href: string;
}

export interface UnixUrl {
  readonly kind: "unix";
  readonly scheme: "unix" | "unixs";
  /** As in `unix:///run/etcd.sock` (absolute) or `unix://localhost:2379` (a file of that name). */
  readonly socketPath: string;
  readonly href: string;
}

export type EtcdUrl = TcpUrl | UnixUrl;

const shape = /^([a-zA-Z][a-zA-Z0-9+.-]*):\/\/([^/?#]*)(.*)$/s;

/** `scheme` is in lower case, and undefined for a bare address. */
function splitUrl(text: string): { scheme: string | undefined; address: string; rest: string } {
  const [, scheme, address = text, rest = ""] = shape.exec(text) ?? [];
  return { scheme: scheme?.toLowerCase(), address, rest };
}

/** In a URL, `%25` precedes an IPv6 zone (RFC 6874). A bare `%` is accepted too. */
function decodeZone(address: string): string {
  return address.replace(/%25(?!\])/, "%");
}

/** A URL to listen on or to advertise (etcd: types.NewURLs). */
export function parseUrl(given: string): EtcdUrl | { readonly kind: "invalid"; readonly reason: string } {
  const url = given.trim();
  const invalid = (reason: string) => ({ kind: "invalid", reason: `${reason}: ${url}` }) as const;
  const { scheme, address, rest } = splitUrl(url);
  if (scheme === "unix" || scheme === "unixs") {
    const socketPath = address + rest;
    if (socketPath === "") return invalid("unix URL must name a socket");
    return { kind: "unix", scheme, socketPath, href: `${scheme}://${socketPath}` };
  }
  if (scheme !== "http" && scheme !== "https") return invalid("URL scheme must be http, https, unix, or unixs");
  const parsed = parseHostPort(decodeZone(address));
  if (parsed === undefined) return invalid('URL address does not have the form "host:port"');
  if (rest !== "") return invalid("URL must not contain a path");
  return { kind: "tcp", scheme, ...parsed, href: `${scheme}://${address.replace(/(?<=:)\d+$/, String(parsed.port))}` };
}

/**
 * A TCP endpoint as etcd's client reads it: `host:port`, or a URL whose user and path are ignored. Without a host it is
 * this machine. The caller decides which schemes are valid.
 */
export function parseDialAddress(text: string): (HostPort & { readonly scheme: string | undefined }) | undefined {
  const { scheme, address } = splitUrl(text.trim());
  const bare = scheme === undefined ? address.replace(/\/.*/, "") : decodeZone(address.replace(/^.*@/s, ""));
  const parsed = parseHostPort(bare);
  return parsed && { scheme, host: parsed.host || "127.0.0.1", port: parsed.port };
}

/** Where an HTTP client connects for this URL. */
export function parseUrlAddress({ hostname, port, protocol }: URL): HostPort {
  return { host: unbracketHost(hostname), port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

/** The canonical host of a URL, without brackets; empty if it has none. */
export function urlHost(url: string): string {
  return canonicalHost(stripPort(decodeZone(splitUrl(url).address.replace(/^.*@/s, ""))));
}
