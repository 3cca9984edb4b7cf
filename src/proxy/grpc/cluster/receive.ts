// Makes unary calls on behalf of a client, and charges their responses to that client's memory.
import { type CallOptions, isRepeatable } from "../../../client/light/index.ts";
import { etcdError, type Reservation } from "../../../platform/base/index.ts";
import { LargeMessage } from "../../../wire/grpc/index.ts";
import { proxyLimits } from "../limits.ts";
import type { Cluster } from "./cluster.ts";
import { readRevision } from "./latest-header.ts";

export interface ClientCall extends CallOptions {
  readonly path: string;
  readonly memory: Reservation;
}

/** A buffered response is in memory three times: as received, decoded, and encoded again. */
export const responseCopies = 3;

/**
 * Sends a request and returns its response. A small response is returned at once. Otherwise, a response above
 * `wholeBytesMax` is streamed as it arrives, and any other waits for memory, which stays reserved until the call ends.
 * @throws {StatusError}
 * @throws {EtcdError} if there is no memory
 */
export async function receive(
  cluster: Cluster,
  message: Buffer,
  { wholeBytesMax, ...call }: ClientCall & { readonly wholeBytesMax: number },
): Promise<Buffer | LargeMessage> {
  const { path, memory } = call;
  if (!memory.tryGrow(proxyLimits.callBytes)) await memory.grow(proxyLimits.callBytes);
  const response = await cluster.open(message, { ...call, aboveBytes: proxyLimits.smallResponseBytes });
  if (Buffer.isBuffer(response)) return response;
  const length = (await response.nextLength())!;
  if (length > wholeBytesMax) return new LargeMessage(response.source(length));
  await memory.grow(responseCopies * length).catch((error: unknown) => {
    // A write has been applied by now. "Too many requests" would invite a retry; a timeout leaves the outcome open.
    throw isRepeatable(path) ? error : etcdError("Timeout");
  });
  const whole = await response.read(length);
  await response.nextLength();
  cluster.latest.noteRevision(readRevision(whole));
  return whole;
}

/** Like `receive`, but always buffers the whole response, so that the proxy can decode it. */
export async function receiveWhole(cluster: Cluster, message: Buffer, call: ClientCall): Promise<Buffer> {
  return (await receive(cluster, message, { ...call, wholeBytesMax: Number.POSITIVE_INFINITY })) as Buffer;
}
