import type { Socket } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { connectTcp, formatHostPort, parseUrlAddress } from "../address/index.ts";
import { createTlsContext } from "../pem/index.ts";
import { TrustStore } from "../x509/index.ts";
import { connectTls } from "./verified-tls.ts";

/** Timeout for opening a tunnel through an HTTP proxy. */
const tunnelTimeoutMs = 10_000;

/** The CAs that verify proxies with an `https` URL. */
const proxyTrust = TrustStore.public();

/** @param socket - A TCP connection to the proxy. @default a new one */
export function connectToProxy(proxy: URL, socket?: Socket): Socket {
  const address = parseUrlAddress(proxy);
  if (proxy.protocol !== "https:") return socket ?? connectTcp({ ...address, noDelay: true });
  const dial = { secureContext: createTlsContext(), trust: proxyTrust, host: address.host };
  return connectTls(socket === undefined ? address : { socket }, dial);
}

interface TunnelOptions {
  /** A TCP connection to the proxy. @default a new one */
  readonly socket?: Socket;
}

/**
 * A connection to `host:port` through an HTTP proxy (RFC 9110 section 9.3.6).
 * @throws {Error} that names the proxy
 */
export function openTunnel(proxy: URL, target: string, { socket }: TunnelOptions = {}): Promise<Socket> {
  const { username, password } = proxy;
  const { host, port } = parseUrlAddress(proxy);
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => {
      clearTimeout(timer);
      request.destroy();
      reject(new Error(`the HTTP proxy ${formatHostPort(host, port)} cannot connect to ${target}: ${reason}`));
    };
    const credentials = Buffer.from(percentDecode(`${username}:${password}`));
    // node:http is loaded on first use, so that etcdctl does not pay for it at startup.
    const request = process.getBuiltinModule("node:http").request({
      method: "CONNECT",
      path: target,
      createConnection: () => connectToProxy(proxy, socket),
      headers: {
        host: target,
        ...(username !== "" && { "proxy-authorization": `Basic ${credentials.toString("base64")}` }),
      },
    });
    const timer = setTimeout(() => fail("timed out"), tunnelTimeoutMs);
    request.once("connect", ({ statusCode }, tunnel, head) => {
      if (statusCode !== 200) {
        tunnel.destroy();
        fail(`status ${statusCode}`);
        return;
      }
      clearTimeout(timer);
      if (head.length > 0) tunnel.unshift(head);
      resolve(tunnel);
    });
    request.on("error", ({ message }) => fail(message));
    request.end();
  });
}
