import type { CallLimit, MemberConnection } from "../policy/index.ts";
import type { Metadata } from "./client-options.ts";

export interface UnaryRequest {
  /** The method's path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  readonly message: Buffer;
  readonly metadata: Metadata;
}

/** A connection that carries unary calls. */
export interface Connection extends MemberConnection {
  /**
   * Sends the request once and returns the response's message.
   * @throws {ClientError} also if the connection is not open
   */
  send(request: UnaryRequest, limit: CallLimit): Promise<Buffer>;
}
