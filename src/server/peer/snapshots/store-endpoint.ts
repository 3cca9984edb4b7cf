// `GET /appliance/store`: this member's store for a member that has lost its own, as a bbolt file followed by its
// SHA-256.
//
// Where clients need a certificate or a user, only a caller with a member's certificate gets the store in the response.
// Any other can have it delivered to the peer URL that is registered for the member in `X-Server-From`:
//
//   requester                                      this member
//   GET /appliance/store, with a transfer ID  -->
//                                             <--  POST /appliance/store, with that ID and Expect: 100-continue
//   100 Continue, if it awaits that ID        -->
//                                             <--  the store
//   204                                       -->
//                                             <--  204 to the GET
import { createHash } from "node:crypto";
import { once } from "node:events";
import type { ClientRequest, IncomingMessage, OutgoingMessage, ServerResponse } from "node:http";
import {
  type Clock,
  errorMessage,
  formatHexId,
  freeMemory,
  type Logger,
  parseHexId,
} from "../../../platform/base/index.ts";
import { type PeerDialer, peerUrl } from "../http/client.ts";
import { readHeader } from "../http/identity.ts";
import { Watchdog } from "../http/request-body.ts";
import { RequestError, requireMethod, respondNoContent } from "../http/server.ts";
import { queryTimeoutMs, snapshotKeepAliveMs, snapshotSilenceMaxMs } from "../limits.ts";
import { admit, type RaftEndpointOptions } from "../messages/endpoints.ts";
import type { StoreCopy } from "../port.ts";

export interface StoreEndpointOptions extends RaftEndpointOptions {
  readonly logger: Logger;
  readonly dial: PeerDialer;
  readonly requiresClientCert: boolean;
}

/** Length of a SHA-256 digest. */
const sumBytes = 32;

/** Served only by appliance members. */
export const storePath = "/appliance/store";
export const transferHeader = "X-Etcd-Appliance-Transfer";

export async function serveStore(
  options: StoreEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { handler, directory, requiresClientCert } = options;
  requireMethod(request, response, "GET");
  admit(options, request, response);
  const to = identifySender(options, request);
  const isOpen = !requiresClientCert && !handler.isAuthEnabled();
  if (isOpen || directory.identify(request).isMember) {
    const onPrepared = (bytes: number): void =>
      void response.writeHead(200, { "Content-Type": "application/octet-stream", "Content-Length": bytes });
    return sendStore(response, { ...options, to, onPrepared });
  }
  const transfer = readHeader(request.headers, transferHeader);
  if (transfer === undefined) throw new RequestError(403, "the store is sent only to members");
  const delivery = await beginDelivery(directory.listUrls(to), { ...options, transfer });
  // The requester stays connected until it has read the store.
  response.on("close", () => delivery.destroy());
  const responded = once(delivery, "response");
  responded.catch(() => {});
  await sendStore(delivery, { ...options, to });
  await responded.catch((cause: unknown) => {
    throw new RequestError(502, `cannot deliver the store: ${errorMessage(cause)}`, { cause });
  });
  respondNoContent(response);
}

/**
 * Returns a request whose receiver awaits this transfer. The store is not opened before that, so a stranger's request
 * costs little.
 * @throws {RequestError}
 */
async function beginDelivery(
  urls: readonly string[],
  { dial, clock, transfer }: StoreEndpointOptions & { readonly transfer: string },
): Promise<ClientRequest> {
  let reason = "it has no peer URL";
  for (const url of urls) {
    const headers = { [transferHeader]: transfer, Expect: "100-continue", "Content-Type": "application/octet-stream" };
    const delivery = dial(peerUrl(url, storePath), { method: "POST", headers, pool: "none" });
    const refuse = (): void => void delivery.destroy(new Error("it does not await the store"));
    const timer = clock.after(queryTimeoutMs, () => delivery.destroy(new Error("no response")));
    delivery.setSocketKeepAlive(true, snapshotKeepAliveMs);
    delivery.on("error", () => {}).once("response", refuse);
    try {
      await once(delivery, "continue");
      return delivery.off("response", refuse);
    } catch (error) {
      reason = `${url}: ${errorMessage(error)}`;
    } finally {
      timer.cancel();
    }
  }
  throw new RequestError(502, `cannot deliver the store: ${reason}`);
}

interface Sending extends StoreEndpointOptions {
  readonly to: bigint;
  /** Called with the size of the body before its first byte is written. */
  readonly onPrepared?: (bytes: number) => void;
}

/** @throws {RequestError} if too many copies are open */
async function sendStore(output: OutgoingMessage, { handler, clock, logger, to, onPrepared }: Sending): Promise<void> {
  const fields = { "remote-peer-id": formatHexId(to) };
  const copy = handler.copyStore();
  if (copy === undefined) throw new RequestError(503, "too many snapshots are being sent");
  output.on("close", () => copy.close());
  try {
    const sizeBytes = await copy.prepare();
    logger.info("sending the store to a member that lost its own", { ...fields, bytes: sizeBytes });
    onPrepared?.(sizeBytes + sumBytes);
    await sendChunks(output, copy, clock);
    logger.info("sent the store", fields);
  } catch (error) {
    logger.warn("failed to send the store", { ...fields, error: String(error) });
    throw error;
  } finally {
    copy.close();
  }
}

async function sendChunks(output: OutgoingMessage, copy: StoreCopy, clock: Clock): Promise<void> {
  const hash = createHash("sha256");
  const watchdog = new Watchdog(clock, snapshotSilenceMaxMs, () => output.destroy());
  try {
    for await (const chunk of copy.chunks()) {
      hash.update(chunk);
      watchdog.moved();
      await written(output, chunk);
      freeMemory(chunk.buffer);
    }
    output.end(hash.digest());
  } finally {
    watchdog.stop();
  }
}

/** @throws {RequestError} if the sender is not a member */
function identifySender({ handler, directory }: StoreEndpointOptions, request: IncomingMessage): bigint {
  const from = parseHexId(readHeader(request.headers, "X-Server-From"));
  if (from === undefined) throw new RequestError(404, "invalid from");
  if (handler.isRemoved(from)) throw new RequestError(410, "removed member");
  if (!directory.isMember(from)) throw new RequestError(404, "error sender not found");
  return from;
}

function written(output: OutgoingMessage, chunk: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error("the member closed the connection"));
    if (output.destroyed) {
      fail();
      return;
    }
    output.once("close", fail);
    output.write(chunk, (error) => {
      output.off("close", fail);
      if (error) reject(error);
      else resolve();
    });
  });
}
