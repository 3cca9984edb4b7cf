import type { CallLimit } from "./call-limit.ts";
import type { Metadata } from "./client-options.ts";
import type { BodySink } from "./unary-call.ts";

export interface UnaryRequest {
  /** The method's path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  readonly message: Buffer;
  readonly metadata: Metadata;
  /** Receives a large response as it arrives. Only the light client supports this. */
  readonly sink?: BodySink | undefined;
}

/** The connection to one server: opened when needed, and again after it broke. */
export interface Connection {
  /** The endpoint as the user wrote it. */
  readonly endpoint: string;
  readonly isOpen: boolean;
  /** Resolves once requests can be sent. @throws {ClientError} whose message says why not */
  open(limit: CallLimit): Promise<void>;
  /**
   * Sends the request once and returns the response's message.
   * @throws {ClientError} also if the connection is not open
   */
  send(request: UnaryRequest, limit: CallLimit): Promise<Buffer>;
  close(): void;
}
