// The requester's side of the protocol in store-endpoint.ts.
import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { type Clock, formatHexId } from "../../../platform/base/index.ts";
import { type PeerDialer, peerUrl } from "../http/client.ts";
import { type PeerIdentity, readHeader, requestHeaders } from "../http/identity.ts";
import { RequestBody } from "../http/request-body.ts";
import { respondNoContent } from "../http/server.ts";
import { snapshotKeepAliveMs, storePlanTimeoutMs } from "../limits.ts";
import { storePath, transferHeader } from "./store-endpoint.ts";

/** Receives the stores that this member has requested at its peer URL. Only their senders know the transfer IDs. */
export class StoreInbox {
  readonly #awaited = new Map<string, (body: IncomingMessage) => void>();

  /** Returns a new transfer ID. The listener is called at most once, with the first bytes of the store. */
  open(onStore: (body: IncomingMessage) => void): string {
    const transfer = randomUUID();
    this.#awaited.set(transfer, onStore);
    return transfer;
  }

  close(transfer: string): void {
    this.#awaited.delete(transfer);
  }

  /** @returns false unless the request delivers an awaited store */
  take(request: IncomingMessage, response: ServerResponse): boolean {
    const transfer = readHeader(request.headers, transferHeader) ?? "";
    const onStore = this.#awaited.get(transfer);
    if (request.method !== "POST" || request.url !== storePath || onStore === undefined) return false;
    this.close(transfer);
    response.writeContinue();
    request.on("error", () => {}).once("end", () => respondNoContent(response));
    // The sender first reads its whole store, which may take longer than a body may be silent.
    request.once("readable", () => onStore(request));
    return true;
  }
}

interface StoreSource {
  readonly own: PeerIdentity;
  readonly dial: PeerDialer;
  readonly clock: Clock;
  readonly inbox: StoreInbox;
}

/**
 * Requests the store of another member at one of its peer URLs. The body is a bbolt file followed by its SHA-256.
 * @throws {Error} if the member does not send it: upstream members cannot
 */
export function fetchPeerStore(url: string, { own, dial, clock, inbox }: StoreSource): Promise<RequestBody> {
  const target = peerUrl(url, storePath);
  const { promise, resolve, reject } = Promise.withResolvers<RequestBody>();
  const transfer = inbox.open((body) => resolve(new RequestBody(body, clock)));
  const headers = { ...requestHeaders(own), [transferHeader]: transfer };
  const request = dial(target, { method: "GET", headers, pool: "none" });
  const timer = clock.after(storePlanTimeoutMs, () => {
    request.destroy(new Error(`no response within ${storePlanTimeoutMs} ms`));
  });
  request.setSocketKeepAlive(true, snapshotKeepAliveMs);
  request.on("error", reject);
  request.on("response", (response) => {
    if (response.statusCode === 200) return resolve(new RequestBody(response, clock));
    response.destroy();
    // After a delivery, the promise is already resolved.
    const reason = response.statusCode === 502 ? ": it cannot connect to this member's registered peer URL" : "";
    const member = formatHexId(own.memberId);
    reject(new Error(`${target.href} responded with ${response.statusCode} to member ${member}${reason}`));
  });
  request.end();
  return promise.finally(() => {
    timer.cancel();
    inbox.close(transfer);
  });
}
