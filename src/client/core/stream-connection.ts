import type { Readable, Writable } from "node:stream";
import type { Codec } from "../../wire/protobuf/index.ts";
import type {
  CallLimit,
  ClientError,
  ClientOptions,
  ClientSettings,
  Connection,
  Endpoint,
  Metadata,
} from "../light/index.ts";

/** The part of a method's description that a stream needs. */
export interface StreamMethod<Request, Response> {
  readonly path: string;
  readonly request: Pick<Codec<Request>, "encode">;
  readonly response: Pick<Codec<Response>, "decode">;
}

/** These are streams of decoded messages. They fail with a `ClientError` or an error of the gRPC library. */
export type ReadableCall = Readable & { cancel(): void };
export type DuplexCall = Writable & ReadableCall;

/** A connection that also carries streams. Opening one throws a `ClientError` if the connection is not open. */
export interface StreamConnection extends Connection {
  openBidi<Request, Response>(method: StreamMethod<Request, Response>, metadata: Metadata): DuplexCall;
  openResponses<Request, Response>(
    method: StreamMethod<Request, Response>,
    call: { readonly request: Request; readonly metadata: Metadata; readonly limit: CallLimit },
  ): ReadableCall;
  /** Calls `fail` if the connection turns out to be dead. @returns a function to call when the stream has ended */
  track(fail: (reason: ClientError) => void): () => void;
}

export interface StreamClientOptions extends ClientOptions {
  /** Replaces the gRPC library, whose timers and sockets cannot be simulated. */
  readonly dial?: (to: Endpoint, settings: ClientSettings, limit: CallLimit) => Promise<StreamConnection>;
}
