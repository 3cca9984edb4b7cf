// The HTTP proxy that the environment names for a URL, by the rules of Go's HTTP client, which upstream etcd follows:
// `http_proxy`, `https_proxy` and `no_proxy`, in either case. Loopback addresses are never proxied.
import { request as requestPlain } from "node:http";
import { request as requestSecure } from "node:https";
import { BlockList, isIP } from "node:net";
import type { Duplex } from "node:stream";
import { redactCredentials } from "../base/index.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Timeout for opening a tunnel through an HTTP proxy. */
const tunnelTimeoutMs = 10_000;

/** @throws {Error} if the variable is not a valid proxy URL */
export function findHttpProxy(url: URL, env: Environment): URL | undefined {
  const host = url.hostname.replace(/^\[|\]$/g, "").toLowerCase();
  const port = url.port || (url.protocol === "https:" ? "443" : "80");
  const name = url.protocol === "https:" ? "https_proxy" : "http_proxy";
  const given = env[name.toUpperCase()] || env[name] || "";
  const isHttpUrl = url.protocol === "https:" || url.protocol === "http:";
  if (!isHttpUrl || given === "" || isLoopback(host)) return undefined;
  const exceptions = (env.NO_PROXY || env.no_proxy || "").split(",");
  if (exceptions.some((rule) => matchesNoProxy(rule.trim().toLowerCase(), host, port))) {
    return undefined;
  }
  const wanted = given.includes("://") ? given : `http://${given}`;
  const proxy = URL.parse(wanted);
  if (proxy !== null && /^https?:$/.test(proxy.protocol)) return proxy;
  const shown = redactCredentials(wanted);
  throw new Error(`Cannot use the HTTP proxy ${shown} (${name}); expected http://host:port`);
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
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
  if (isIP(name) !== 0 || isIP(host) !== 0) return name === host;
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

/** A connection to a host through an HTTP proxy (RFC 9110 section 9.3.6). @throws {Error} that names the proxy */
export function openTunnel(proxy: URL, target: string): Promise<Duplex> {
  const { username, password, protocol, hostname, port } = proxy;
  const credentials = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  const open = protocol === "https:" ? requestSecure : requestPlain;
  return new Promise((resolve, reject) => {
    const failed = (reason: string): void => {
      reject(new Error(`the HTTP proxy ${hostname}:${port || 80} cannot connect to ${target}: ${reason}`));
    };
    const request = open({
      method: "CONNECT",
      path: target,
      agent: false,
      timeout: tunnelTimeoutMs,
      host: hostname.replace(/^\[|\]$/g, ""),
      port: port || (protocol === "https:" ? 443 : 80),
      headers: {
        host: target,
        ...(username !== "" && { "proxy-authorization": `Basic ${Buffer.from(credentials).toString("base64")}` }),
      },
    });
    request.once("connect", ({ statusCode }, socket, head) => {
      if (statusCode !== 200) {
        socket.destroy();
        failed(`status ${statusCode}`);
        return;
      }
      socket.setTimeout(0);
      if (head.length > 0) socket.unshift(head);
      resolve(socket);
    });
    request.once("response", ({ statusCode }) => failed(`status ${statusCode}`));
    request.once("timeout", () => request.destroy(new Error("timed out")));
    request.once("error", ({ message }) => failed(message));
    request.end();
  });
}
