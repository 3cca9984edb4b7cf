import type { IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import type { PeerCaller } from "../port.ts";

/** As in upstream etcd, a client's token is forwarded in `Authorization`. */
export function identifyCaller({ socket, headers }: IncomingMessage): PeerCaller {
  const isMember = (socket as Partial<TLSSocket>).authorized === true;
  return { isMember, token: headers.authorization || undefined };
}
