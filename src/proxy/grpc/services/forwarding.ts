// Calls that are forwarded without decoding.

import type { Conversion } from "../../../client/namespace/index.ts";
import {
  type LargeMessage,
  type ServerCall,
  type ServerMethod,
  StatusCode,
  StatusError,
  serverStreaming,
  unary,
} from "../../../wire/grpc/index.ts";
import { formatGoError, type MethodDescriptor, ProtobufError } from "../../../wire/protobuf/index.ts";
import { encoded, MemberCall, streamLimits } from "../../core/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { MethodLog } from "./message-log.ts";

/** Handles an encoded request and returns an encoded response. @throws {StatusError} */
export type Forward = (path: string, message: Buffer, call: ServerCall) => Promise<Buffer>;

/** Like `Forward`, for a response that nobody reads in the proxy. A large one is passed on as it arrives. */
export type Pass = (path: string, message: Buffer, call: ServerCall) => Promise<Buffer | LargeMessage>;

/** Converts requests to the cluster, and their responses. */
export function converting(forward: Forward, conversions: ReadonlyMap<string, Conversion>): Forward {
  if (conversions.size === 0) return forward;
  return async (path, message, call) => {
    const conversion = conversions.get(path);
    if (conversion === undefined) return forward(path, message, call);
    return conversion.response(await forward(path, converted(message, conversion), call));
  };
}

export function passed({ path }: MethodDescriptor, pass: Pass): ServerMethod {
  return unary({ path, request: encoded, response: encoded }, (message, call) => pass(path, message, call));
}

export function forwarded({ path }: MethodDescriptor, forward: Forward, log?: MethodLog): ServerMethod {
  const shape = { path, request: encoded, response: encoded };
  if (log === undefined) return unary(shape, (message, call) => forward(path, message, call));
  return unary(shape, async (message, call) => {
    log.request(message);
    const response = await forward(path, message, call);
    log.response(response);
    return response;
  });
}

interface RelayOptions {
  readonly conversion?: Conversion | undefined;
  readonly log?: MethodLog | undefined;
  readonly authorize?: Cluster["authorize"];
}

/** Creates a handler that forwards a server-streaming method, with backpressure from the client. */
export function relayed(
  { path }: MethodDescriptor,
  cluster: Cluster,
  { conversion, log, authorize }: RelayOptions,
): ServerMethod {
  const wholeBytesMax = conversion === undefined && log === undefined ? 0 : undefined;
  return serverStreaming({ path, request: encoded, response: encoded }, async (message, call) => {
    log?.request(message);
    const request = cluster.toRequest(
      path,
      conversion === undefined ? message : converted(message, conversion),
      cluster.optionsFor(call),
    );
    const metadata = [...request.metadata, ...((await authorize?.()) ?? [])];
    await call.memory.grow(streamLimits.callBytes);
    if (call.isCancelled) return;
    const member: MemberCall = new MemberCall(
      cluster.pool,
      { ...request, metadata, wholeBytesMax },
      {
        onMessage(response) {
          if (!Buffer.isBuffer(response)) return call.sendLarge(response);
          const shown = conversion?.response(response) ?? response;
          log?.response(shown);
          member.setPaused(!call.send(shown));
        },
        onEnd: (error) => (error === undefined ? call.end() : call.fail(error)),
      },
    );
    call.onDrain(() => member.setPaused(false));
  });
}

/** @throws {StatusError} with grpc-go's message, if the client's message cannot be decoded */
function converted(message: Buffer, conversion: Conversion): Buffer {
  try {
    return conversion.request(message);
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    const text = `grpc: error unmarshalling request: ${formatGoError(error)}`;
    throw new StatusError(StatusCode.internal, text);
  }
}
