// The messages between the main thread and an I/O thread. Sockets and keys can only be sent with `postMessage`.
// Everything else goes through the channel, tagged with a connection ID. The two paths need no common order, because
// the main thread sends nothing on the channel about a connection until it has received `opened`.
import type { Socket } from "node:net";
import type { AcceptorState, RemoteDescription, TlsClient } from "../tls/index.ts";

/** With "either", the connection's first byte decides whether it uses TLS. */
export type Transport = "plain" | "tls" | "either";

export type Posted =
  | { readonly kind: "socket"; readonly id: number; readonly socket: Socket; readonly transport: Transport }
  | { readonly kind: "tls"; readonly state: AcceptorState };

export const ToThread = {
  data: 1,
  /** Asks the thread to send `confirmed` once the kernel has accepted all earlier output. */
  confirm: 2,
  /** `creditBytes` of input were consumed. */
  credit: 3,
  /** No more output follows. The thread responds with `finished`. */
  end: 4,
  destroy: 5,
  /** Tells the thread to exit. This message has no connection ID. */
  exit: 6,
} as const;

export const ToMain = {
  /** The connection is ready for use. The payload is a serialized `Opened`. */
  opened: 1,
  data: 2,
  /** The kernel has accepted all output that preceded the oldest unanswered `confirm`. */
  confirmed: 3,
  /** No more input follows. */
  end: 4,
  finished: 5,
  /** This is the last message for every socket, even one for which `opened` was never sent. */
  closed: 6,
  /** A TLS handshake was rejected. The payload is a serialized `Rejected`, and there is no connection ID. */
  rejected: 7,
} as const;

export interface Opened {
  /** The addresses may be undefined if the connection has already been reset. */
  readonly addresses: {
    readonly localAddress: string | undefined;
    readonly localPort: number | undefined;
    readonly remoteAddress: string | undefined;
    readonly remotePort: number | undefined;
  };
  /**
   * Only for options and counters that are harmless on another socket: the number may be reused before the main thread
   * receives `closed`.
   */
  readonly descriptor?: number | undefined;
  /** The result of the TLS handshake, or undefined for a plaintext connection. */
  readonly client: TlsClient | undefined;
}

export interface Rejected {
  readonly remote: RemoteDescription;
  readonly reason: string;
}
