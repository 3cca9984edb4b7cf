// One bad request: bytes, not a message, as many cases are not valid messages of the method.
import type { Codec, MethodDescriptor } from "../../../src/wire/protobuf/index.ts";
import type { GrpcClient, GrpcResult } from "../../support/grpc-client.ts";

/** A unary method without its response type. */
type Method = MethodDescriptor<never, never>;

export interface RequestCase {
  readonly what: string;
  readonly method: Method;
  /** The protobuf message, without gRPC's prefix. */
  readonly bytes: Buffer;
}

/** Passes bytes on: a request codec for what is already encoded, or broken. */
export const rawCodec = { encode: (bytes: Buffer): Buffer => bytes } as Codec<Buffer>;

/** A well-formed message with an invalid request. */
export function requestCase<Request, Response>(
  what: string,
  method: MethodDescriptor<Request, Response>,
  request: Partial<Request>,
): RequestCase {
  const { request: codec } = method;
  return { what, method: method as unknown as Method, bytes: codec.encode(codec.create(request)) };
}

/** Bytes that may not be a message. */
export function raw<Request, Response>(
  what: string,
  method: MethodDescriptor<Request, Response>,
  bytes: Buffer,
): RequestCase {
  return { what, method: method as unknown as Method, bytes };
}

export function sendRaw(client: GrpcClient, { method, bytes }: RequestCase): Promise<GrpcResult> {
  const descriptor = method as unknown as MethodDescriptor<Buffer, unknown>;
  return client.call({ ...descriptor, request: rawCodec }, bytes);
}
