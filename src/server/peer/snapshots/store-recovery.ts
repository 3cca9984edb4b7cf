import { createHash } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  type Clock,
  EtcdError,
  formatHexId,
  freeMemory,
  type Logger,
  parseHexId,
} from "../../../platform/base/index.ts";
import { identifyCaller } from "../http/caller.ts";
import { type PeerDialer, peerUrl } from "../http/client.ts";
import { type PeerIdentity, readHeader, requestHeaders } from "../http/identity.ts";
import { RequestBody, Watchdog } from "../http/request-body.ts";
import { RequestError, requireMethod } from "../http/server.ts";
import { snapshotKeepAliveMs, snapshotSilenceMaxMs, storePlanTimeoutMs } from "../limits.ts";
import { admit, type RaftEndpointOptions } from "../messages/endpoints.ts";
import type { StoreCopy } from "../port.ts";

interface StoreEndpointOptions extends RaftEndpointOptions {
  readonly logger: Logger;
}

/** Length of a SHA-256 digest. */
const sumBytes = 32;

/** Served only by appliance members. */
export const storePath = "/appliance/store";

/**
 * `GET /appliance/store`: this member's store for a member that lost its own, as a bbolt file followed by its SHA-256.
 * The handler decides who may have it.
 */
export async function serveStore(
  options: StoreEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { clock, logger } = options;
  requireMethod(request, response, "GET");
  admit(options, request, response);
  const fields = { "remote-peer-id": formatHexId(identifySender(options, request)) };
  const copy = openCopy(options, request);
  if (copy === undefined) throw new RequestError(503, "too many snapshots are being sent");
  response.on("close", () => copy.close());
  try {
    const sizeBytes = await copy.prepare();
    logger.info("sending the store to a member that lost its own", { ...fields, bytes: sizeBytes });
    response.writeHead(200, { "Content-Type": "application/octet-stream", "Content-Length": sizeBytes + sumBytes });
    await sendChunks(response, copy, clock);
    logger.info("sent the store", fields);
  } catch (error) {
    logger.warn("failed to send the store", { ...fields, error: String(error) });
    throw error;
  } finally {
    copy.close();
  }
}

/** @throws {RequestError} 403 if the caller lacks the permission */
function openCopy({ handler }: StoreEndpointOptions, request: IncomingMessage): StoreCopy | undefined {
  try {
    return handler.copyStore(identifyCaller(request));
  } catch (cause) {
    if (!(cause instanceof EtcdError)) throw cause;
    throw new RequestError(403, cause.message, { cause });
  }
}

async function sendChunks(response: ServerResponse, copy: StoreCopy, clock: Clock): Promise<void> {
  const hash = createHash("sha256");
  const watchdog = new Watchdog(clock, snapshotSilenceMaxMs, () => response.destroy());
  try {
    for await (const chunk of copy.chunks()) {
      hash.update(chunk);
      watchdog.moved();
      await written(response, chunk);
      freeMemory(chunk.buffer);
    }
    response.end(hash.digest());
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

function written(response: ServerResponse, chunk: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error("the member closed the connection"));
    if (response.destroyed) {
      fail();
      return;
    }
    response.once("close", fail);
    response.write(chunk, (error) => {
      response.off("close", fail);
      if (error) reject(error);
      else resolve();
    });
  });
}

interface StoreSource {
  readonly own: PeerIdentity;
  readonly dial: PeerDialer;
  readonly clock: Clock;
}

/**
 * Requests the store of another member at one of its peer URLs. The body is a bbolt file followed by its SHA-256.
 * @throws {Error} if the member does not send it: upstream members cannot
 */
export async function fetchPeerStore(url: string, source: StoreSource): Promise<RequestBody> {
  const { own, dial, clock } = source;
  const target = peerUrl(url, storePath);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = dial(target, { method: "GET", headers: requestHeaders(own), pool: "none" });
    const timer = clock.after(storePlanTimeoutMs, () => {
      request.destroy(new Error(`no response within ${storePlanTimeoutMs} ms`));
    });
    request.setSocketKeepAlive(true, snapshotKeepAliveMs);
    request.on("close", () => timer.cancel());
    request.on("error", reject);
    request.on("response", (incoming) => {
      timer.cancel();
      resolve(incoming);
    });
    request.end();
  });
  if (response.statusCode === 200) return new RequestBody(response, clock);
  response.destroy();
  const reason =
    response.statusCode === 403
      ? ": with authentication enabled, it sends its store only to peers with a client certificate"
      : "";
  throw new Error(
    `${target.href} responded with ${response.statusCode} to member ${formatHexId(own.memberId)}${reason}`,
  );
}
