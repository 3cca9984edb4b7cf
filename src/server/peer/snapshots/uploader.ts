import type { ClientRequest, IncomingMessage } from "node:http";
import { type Clock, errorMessage, formatHexId, type LogFields } from "../../../platform/base/index.ts";
import type { Message } from "../../../raft/index.ts";
import { framedMessage } from "../codec/message-stream.ts";
import { peerUrl, type UrlPicker } from "../http/client.ts";
import { formatHeader, isSameCluster, type PeerIdentity, requestHeaders } from "../http/identity.ts";
import { Watchdog } from "../http/request-body.ts";
import { snapshotKeepAliveMs, snapshotResponseTimeoutMs, snapshotSilenceMaxMs } from "../limits.ts";
import type { LinkDeps } from "../messages/peer-link.ts";
import { isRemoval } from "../messages/peer-link.ts";
import type { SnapshotBody } from "../port.ts";

interface UploaderOptions {
  readonly own: PeerIdentity;
  /** Returns a member's URLs, or undefined if the id is not that of a known member. */
  readonly urlsOf: (id: bigint) => UrlPicker | undefined;
  readonly deps: LinkDeps;
  readonly onSent: (id: bigint, ok: boolean) => void;
  /** Called when a peer reports that the local member was removed from the cluster. */
  readonly onRemoved: () => void;
}

interface Parts {
  readonly head: Buffer;
  readonly body: SnapshotBody;
}

interface Delivery {
  readonly upload: SnapshotUpload;
  readonly ended: Promise<void>;
}

/**
 * Sends snapshots, one at a time to each member: `POST /raft/snapshot` with the length-prefixed raft message, then the
 * store's bytes in a form that the member accepts. The other side responds once it has stored them.
 */
export class SnapshotUploader {
  readonly #options: UploaderOptions;
  readonly #deliveries = new Map<bigint, Delivery>();

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  send(message: Message, body: SnapshotBody): void {
    const { urlsOf, deps, onSent } = this.#options;
    const id = message.to;
    const picker = urlsOf(id);
    const url = picker?.pick();
    const head = framedMessage(message);
    const request = this.#deliveries.has(id) ? undefined : this.#request(url, { head, body });
    if (request === undefined) {
      picker?.failed(url);
      body.close();
      deps.clock.soon(() => onSent(id, false));
      return;
    }
    const upload = new SnapshotUpload(request, deps.clock);
    const ended = this.#deliver(message, upload, { head, body }).then((ok) => {
      if (!ok) picker?.failed(url);
      this.#deliveries.delete(id);
      body.close();
      onSent(id, ok);
    });
    this.#deliveries.set(id, { upload, ended });
  }

  /** Aborts the upload to a member. */
  abort(id: bigint): void {
    this.#deliveries.get(id)?.upload.abort("the member was removed");
  }

  async stop(): Promise<void> {
    const deliveries = [...this.#deliveries.values()];
    for (const { upload } of deliveries) upload.abort("stopped");
    await Promise.all(deliveries.map(({ ended }) => ended));
  }

  /** Opens the upload request, or returns undefined if the member has no usable URL. */
  #request(url: string | undefined, { head, body: { format, sizeBytes } }: Parts): ClientRequest | undefined {
    const { own, deps } = this.#options;
    if (url === undefined) return undefined;
    const headers = {
      ...requestHeaders(own),
      "Content-Type": "application/octet-stream",
      // A body of unknown size is sent with chunked transfer coding.
      ...(sizeBytes !== undefined && { "Content-Length": head.length + sizeBytes }),
      ...formatHeader(format),
    };
    try {
      const target = peerUrl(url, "/raft/snapshot");
      return deps.dial(target, { method: "POST", headers, pool: "none" });
    } catch (error) {
      deps.logger.warn("failed to send database snapshot", {
        url,
        error: errorMessage(error),
      });
      return undefined;
    }
  }

  async #deliver(message: Message, upload: SnapshotUpload, { head, body }: Parts): Promise<boolean> {
    const { clock, logger, metrics } = this.#options.deps;
    const to = formatHexId(message.to);
    const fields: LogFields = {
      "snapshot-index": message.snapshot?.metadata.index,
      "remote-peer-id": to,
      format: body.format,
      bytes: body.sizeBytes,
    };
    const startMs = clock.monotonicMs();
    logger.info("sending database snapshot", fields);
    metrics.snapshotSendBegan(to);
    const failure = await this.#failureOf(upload.run(head, body));
    const ok = failure === undefined;
    if (ok) {
      logger.info("sent database snapshot", { ...fields, bytes: upload.bodyBytes });
      metrics.sentBytes(to, head.length + upload.bodyBytes);
    } else {
      logger.warn("failed to send database snapshot", { ...fields, error: failure });
      metrics.sendFailed(to);
    }
    metrics.snapshotSendEnded(to, { ok, seconds: (clock.monotonicMs() - startMs) / 1000 });
    return ok;
  }

  async #failureOf(run: ReturnType<SnapshotUpload["run"]>): Promise<string | undefined> {
    try {
      const { status, headers, reason } = await run;
      if (status === 204) return undefined;
      const { own, onRemoved } = this.#options;
      if (isRemoval(status, reason) && isSameCluster(headers, own)) onRemoved();
      return `responded with ${status}: ${reason}`;
    } catch (error) {
      return errorMessage(error);
    }
  }
}

interface UploadResponse {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  /** The start of the response's body. */
  readonly reason: string;
}

/** A response is read up to this length. */
const reasonCharactersMax = 1024;

/** The upload of a request's body, at the pace of its receiver, and the response. */
class SnapshotUpload {
  readonly #request: ClientRequest;
  readonly #watchdog: Watchdog;
  readonly #response: Promise<UploadResponse>;
  #hasResponse = false;
  #bodyBytes = 0;
  /** Ends the wait for the current write, so that an early response or an error does not leave the upload blocked. */
  #wake: (() => void) | undefined;

  constructor(request: ClientRequest, clock: Clock) {
    this.#request = request;
    this.#watchdog = new Watchdog(clock, snapshotSilenceMaxMs, () => {
      this.abort("the receiver makes no progress");
    });
    this.#response = this.#listen();
    // Avoid an unhandled rejection: the response is awaited only after the body has been sent.
    this.#response.catch(() => {});
    request.setSocketKeepAlive(true, snapshotKeepAliveMs);
  }

  /** Size of the body, once it is sent. */
  get bodyBytes(): number {
    return this.#bodyBytes;
  }

  abort(reason: string): void {
    this.#request.destroy(new Error(reason));
  }

  /**
   * Rejects if the body cannot be read or the receiver cannot be reached. The response may come before the end of the
   * body.
   */
  async run(head: Buffer, body: SnapshotBody): Promise<UploadResponse> {
    try {
      await this.#write(head);
      let sent = 0;
      for await (const chunk of body.chunks()) {
        if (this.#hasResponse) break;
        sent += chunk.length;
        if (body.sizeBytes !== undefined && sent > body.sizeBytes) break;
        await this.#write(chunk);
      }
      if (!this.#hasResponse && sent !== (body.sizeBytes ?? sent)) {
        throw new Error(`the snapshot has ${sent} bytes instead of ${body.sizeBytes}`);
      }
      this.#bodyBytes = sent;
      this.#watchdog.restart(snapshotResponseTimeoutMs(sent));
      this.#request.end();
      return await this.#response;
    } finally {
      this.#watchdog.stop();
      this.#request.destroy();
    }
  }

  /** Resolves when the kernel has the bytes, so that they may be overwritten, or when no more are needed. */
  async #write(bytes: Buffer): Promise<void> {
    if (this.#hasResponse) return;
    this.#watchdog.moved();
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#request.write(bytes, () => resolve());
    });
    this.#wake = undefined;
    this.#watchdog.moved();
  }

  #listen(): Promise<UploadResponse> {
    return new Promise<UploadResponse>((resolve, reject) => {
      this.#request.on("error", reject);
      this.#request.on("close", () => reject(new Error("closed by the remote")));
      this.#request.on("response", (response) => {
        let reason = "";
        response.setEncoding("latin1");
        response.on("error", reject);
        response.on("data", (text: string) => {
          if (reason.length < reasonCharactersMax) reason += text;
        });
        response.on("end", () => {
          const status = response.statusCode ?? 0;
          resolve({ status, headers: response.headers, reason: reason.trim() });
        });
      });
    }).finally(() => {
      this.#hasResponse = true;
      this.#wake?.();
    });
  }
}
