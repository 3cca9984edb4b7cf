import type { Socket } from "node:net";
import type { Clock } from "../../platform/base/index.ts";
import type { EtcdUrl } from "../../platform/config/index.ts";
import { acceptPlainOrTls, type TlsAcceptor } from "../../platform/tls/index.ts";
import { isTls } from "./member-tls.ts";

/** The URLs of one setting that name the same address. They share a listener. */
export type ListenAddress = readonly [EtcdUrl, ...EtcdUrl[]];

/** An address may be named twice, also with and without TLS: that is how clients move to TLS without a new port. */
export function groupByAddress(urls: readonly EtcdUrl[]): ListenAddress[] {
  const groups = Map.groupBy(urls, (url, at) => {
    if (url.kind === "unix") return url.socketPath;
    // Each listener on port 0 gets a port of its own.
    return url.port === 0 ? at : `${url.host} ${url.port}`;
  });
  return [...groups.values()].map(([first, ...others]) => [first!, ...others]);
}

export type Accept = (socket: Socket) => void;

interface Serving {
  /** Gets each connection, after its handshake if it uses TLS. */
  readonly accept: Accept;
  readonly tls: TlsAcceptor | undefined;
  readonly clock: Clock;
}

/** Whether the connections at an address use TLS; "either" if their first byte decides. */
export function findTransport(address: ListenAddress): "plain" | "tls" | "either" {
  if (address.every(isTls)) return "tls";
  return address.some(isTls) ? "either" : "plain";
}

export function acceptAt(address: ListenAddress, socket: Socket, { accept, tls, clock }: Serving): void {
  const secure = (raw: Socket): void => tls?.accept(raw, accept);
  const transport = findTransport(address);
  if (transport === "tls") secure(socket);
  else if (transport === "either") acceptPlainOrTls(socket, { clock, plain: accept, secure });
  else accept(socket);
}
