// Calls that are forwarded without decoding.

import type { Conversion } from "../../../client/namespace/index.ts";
import type { Clock } from "../../../platform/base/index.ts";
import {
  LargeMessage,
  type MessageCodec,
  type ServerCall,
  type ServerMethod,
  StatusCode,
  StatusError,
  serverStreaming,
  unary,
} from "../../../wire/grpc/index.ts";
import { formatGoError, type MethodDescriptor, ProtobufError } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { buildCallOptions } from "../cluster/credentials.ts";
import { responseCopies } from "../cluster/receive.ts";
import { proxyLimits } from "../limits.ts";
import type { MethodLog } from "./message-log.ts";

/** Handles an encoded request and returns an encoded response. @throws {StatusError} */
export type Forward = (path: string, message: Buffer, call: ServerCall) => Promise<Buffer>;

/** Like `Forward`, for a response that nobody reads in the proxy. A large one is passed on as it arrives. */
export type Pass = (path: string, message: Buffer, call: ServerCall) => Promise<Buffer | LargeMessage>;

/** A codec that passes encoded messages through unchanged. */
export const encoded: MessageCodec<Buffer> = {
  size: (message) => message.length,
  writeBefore(message, into, end) {
    message.copy(into, end - message.length);
    return end - message.length;
  },
  decode: (bytes, start, end) => bytes.subarray(start, end),
};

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

/** Creates a handler that forwards a server-streaming method, with backpressure from the client. */
export function relayed(
  method: MethodDescriptor,
  {
    cluster,
    clock,
    conversion,
    log,
  }: {
    readonly cluster: Cluster;
    readonly clock: Clock;
    readonly conversion: Conversion | undefined;
    readonly log: MethodLog | undefined;
  },
): ServerMethod {
  const { path } = method;
  return serverStreaming({ path, request: encoded, response: encoded }, async (message, call) => {
    log?.request(message);
    const sent = conversion === undefined ? message : converted(message, conversion);
    let wake: (() => void) | undefined;
    call.onDrain(() => wake?.());
    call.onOver(() => wake?.());
    const { memory } = call;
    await memory.grow(proxyLimits.callBytes);
    const body = await cluster.open(sent, {
      ...buildCallOptions(call, clock.monotonicMs()),
      path,
      memory,
      aboveBytes: -1,
    });
    if (Buffer.isBuffer(body)) return call.end();
    for (let length = await body.nextLength(); length !== undefined; length = await body.nextLength()) {
      if (call.isCancelled) return;
      if (conversion === undefined && log === undefined && length > proxyLimits.smallResponseBytes) {
        await new Promise<void>((resolve) => call.sendLarge(new LargeMessage(body.source(length, resolve))));
        continue;
      }
      await memory.grow(responseCopies * length);
      const response = await body.read(length);
      const shown = conversion?.response(response) ?? response;
      log?.response(shown);
      memory.shrink(responseCopies * length);
      if (call.send(shown)) continue;
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
    call.end();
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
