// The HTTP proxy that the environment names for a URL, by the rules of Go's HTTP client, which upstream etcd follows:
// `http_proxy`, `https_proxy` and `no_proxy`, in either case. Loopback addresses are never proxied.
import { BlockList, isIP } from "node:net";
import { canonicalHost, isLoopback } from "../address/index.ts";
import { redactCredentials } from "../base/index.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** @throws {Error} if the variable is not a valid proxy URL */
export function findHttpProxy(url: URL, env: Environment): URL | undefined {
  const host = canonicalHost(url.hostname);
  const port = url.port || (url.protocol === "https:" ? "443" : "80");
  const name = url.protocol === "https:" ? "https_proxy" : "http_proxy";
  const given = env[name.toUpperCase()] || env[name] || "";
  const isHttpUrl = url.protocol === "https:" || url.protocol === "http:";
  if (!isHttpUrl || given === "" || isLoopback(host)) return undefined;
  const exceptions = (env.NO_PROXY || env.no_proxy || "").split(",");
  if (exceptions.some((rule) => matchesNoProxy(rule.trim().toLowerCase(), host, port))) {
    return undefined;
  }
  return parseHttpProxy(given, name);
}

/**
 * @param setting the name of the setting, for the error message
 * @throws {Error} if the text is not a valid proxy URL
 */
export function parseHttpProxy(text: string, setting: string): URL {
  const wanted = text.includes("://") ? text : `http://${text}`;
  if (URL.canParse(wanted) && /^https?:\/\//i.test(wanted)) return new URL(wanted);
  const shown = redactCredentials(wanted);
  throw new Error(`Cannot use the HTTP proxy ${shown} (${setting}); expected http://host:port`);
}

/**
 * The proxy for a tunnel to `host:port`. As in gRPC for Go, `https_proxy` applies to gRPC with and without TLS.
 * @throws {Error} if the variable is not a valid proxy URL
 */
export function findTunnelProxy(target: string, env: Environment): URL | undefined {
  const url = `https://${target}`;
  // An address with an IPv6 zone cannot be parsed as a URL. It is link-local, so it needs no proxy.
  return URL.canParse(url) ? findHttpProxy(new URL(url), env) : undefined;
}

/**
 * @param rule `*`, a range such as `10.0.0.0/8`, an address, or a domain (subdomains only, if it has a leading dot);
 * the last two may have a port
 */
function matchesNoProxy(rule: string, host: string, port: string): boolean {
  if (rule === "") return false;
  if (rule === "*") return true;
  const [, range, bits] = /^(.+)\/(\d+)$/.exec(rule) ?? [];
  if (range !== undefined && isIP(range) !== 0) return isWithin(host, range, Number(bits));
  const [, name = rule, wantedPort] = isIP(rule) === 6 ? [] : (/^\[?(.+?)\]?(?::(\d+))?$/.exec(rule) ?? []);
  if (wantedPort !== undefined && wantedPort !== port) return false;
  if (isIP(name) !== 0 || isIP(host) !== 0) return canonicalHost(name) === host;
  const domain = name.replace(/^\*/, "");
  return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

function isWithin(host: string, range: string, bits: number): boolean {
  const family = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");
  if (isIP(host) === 0 || family(host) !== family(range)) return false;
  // As in Go, an invalid range matches nothing.
  if (bits > (isIP(range) === 6 ? 128 : 32)) return false;
  const list = new BlockList();
  list.addSubnet(range, bits, family(range));
  return list.check(host, family(host));
}
