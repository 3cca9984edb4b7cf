// What the main thread and an I/O thread tell each other. Sockets and keys can only be sent with `postMessage`; all
// else goes through the channel, with the ID of a connection. The main thread sends nothing about a connection before
// `opened`, so the two ways need no common order.
import type { Socket } from "node:net";
import type { AcceptorState, RemoteDescription, TlsClient } from "../tls/index.ts";

/** "either": the first byte decides. */
export type Transport = "plain" | "tls" | "either";

export type Posted =
  | { readonly kind: "socket"; readonly id: number; readonly socket: Socket; readonly transport: Transport }
  | { readonly kind: "tls"; readonly state: AcceptorState };

export const ToThread = {
  data: 1,
  /** Asks for `confirmed`. */
  confirm: 2,
  /** `creditBytes` of input were consumed. */
  credit: 3,
  /** No more output follows. Asks for `finished`. */
  end: 4,
  destroy: 5,
  /** Without an ID: the thread exits. */
  exit: 6,
} as const;

export const ToMain = {
  /** With a serialized `Opened`. */
  opened: 1,
  data: 2,
  /** The kernel has all output that preceded the oldest open `confirm`. */
  confirmed: 3,
  /** No more input follows. */
  end: 4,
  finished: 5,
  /** The last message about every socket, opened or not. */
  closed: 6,
  /** Without an ID, with a serialized `Rejected`. */
  rejected: 7,
} as const;

export interface Opened {
  /** A socket that was reset no longer knows them. */
  readonly addresses: {
    readonly localAddress: string | undefined;
    readonly localPort: number | undefined;
    readonly remoteAddress: string | undefined;
    readonly remotePort: number | undefined;
  };
  /** undefined without TLS */
  readonly client: TlsClient | undefined;
}

export interface Rejected {
  readonly remote: RemoteDescription;
  readonly reason: string;
}
