import type { IncomingMessage, ServerResponse } from "node:http";
import { errorMessage, formatHexId, type LogFields, type Logger } from "../../../platform/base/index.ts";
import { MessageType, type ReceivedMessage } from "../../../raft/index.ts";
import { ByteQueue } from "../codec/byte-queue.ts";
import { decodeMessage } from "../codec/message.ts";
import { asProtocolError, PeerProtocolError, readLength } from "../codec/msgapp.ts";
import { parseFormat, readHeader, snapshotFormatHeader } from "../http/identity.ts";
import { RequestBody } from "../http/request-body.ts";
import { RequestError, requireMethod, respondNoContent } from "../http/server.ts";
import { incomingSnapshotsMax, snapshotMessageBytesMax } from "../limits.ts";
import { admit, type RaftEndpointOptions, rememberSender } from "../messages/endpoints.ts";
import type { SnapshotFormat } from "../port.ts";

export interface SnapshotEndpointOptions extends RaftEndpointOptions {
  readonly logger: Logger;
}

function formatError(error: unknown): string {
  return errorMessage(error);
}

/** Reads the message at the start of the body, which then continues with the first byte after it. */
class SnapshotHead {
  readonly #queue = new ByteQueue();
  #messageBytes: number | undefined;

  /**
   * Consumes a chunk. Returns the message once it is complete, or undefined if more chunks are needed.
   * @throws {PeerProtocolError}
   */
  take(chunk: Buffer): { readonly message: ReceivedMessage; readonly rest: Buffer } | undefined {
    const queue = this.#queue;
    queue.push(chunk);
    if (this.#messageBytes === undefined) {
      if (!queue.ready(8)) return undefined;
      this.#messageBytes = readLength(queue, snapshotMessageBytesMax);
    }
    if (!queue.ready(this.#messageBytes)) return undefined;
    try {
      const message = decodeMessage(queue.bytes, queue.at, queue.at + this.#messageBytes);
      return { message, rest: queue.rest() };
    } catch (error) {
      throw asProtocolError(error);
    }
  }
}

/** Serves `POST /raft/snapshot`. The response is sent once the handler has stored the snapshot. */
export class SnapshotEndpoint {
  readonly #options: SnapshotEndpointOptions;
  readonly #senders = new Set<bigint>();
  #requests = 0;

  constructor(options: SnapshotEndpointOptions) {
    this.#options = options;
  }

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { directory, clock } = this.#options;
    requireMethod(request, response, "POST");
    admit(this.#options, request, response);
    rememberSender(directory, request);
    const format = this.#formatOf(request);
    if (this.#requests >= incomingSnapshotsMax) {
      throw new RequestError(503, "too many snapshots are being received");
    }
    this.#requests++;
    const body = new RequestBody(request, clock);
    try {
      const message = await this.#head(body);
      this.#check(message);
      await this.#receive(message, format, body);
    } finally {
      await body.return();
      this.#requests--;
    }
    respondNoContent(response);
  }

  /** @throws {RequestError} */
  #formatOf({ headers }: IncomingMessage): SnapshotFormat {
    const format = parseFormat(headers);
    if (format !== undefined) return format;
    const error = `unknown ${snapshotFormatHeader}`;
    const from = readHeader(headers, "X-Server-From") ?? "unknown";
    this.#options.logLimiter.warn("rejected a database snapshot", `${from} ${error}`, {
      "remote-snapshot-sender-id": from,
      format: readHeader(headers, snapshotFormatHeader),
      error,
    });
    throw new RequestError(400, error);
  }

  async #head(body: RequestBody): Promise<ReceivedMessage> {
    const head = new SnapshotHead();
    try {
      for (;;) {
        const next = await body.next();
        if (next.done) throw new PeerProtocolError("the body ends before its message");
        const taken = head.take(next.value);
        if (taken === undefined) continue;
        body.putBack(taken.rest);
        return taken.message;
      }
    } catch (error) {
      const text = formatError(error);
      this.#options.logLimiter.warn("failed to decode Raft message", text, { error: text });
      throw new RequestError(400, `failed to decode raft message (${text})`, { cause: error });
    }
  }

  /** @throws {RequestError} */
  #check(message: ReceivedMessage): void {
    const { own, handler, logLimiter } = this.#options;
    const from = formatHexId(message.from);
    const reject = (status: number, error: string): never => {
      logLimiter.warn("rejected a database snapshot", `${from} ${error}`, {
        "remote-snapshot-sender-id": from,
        "message-type": message.type,
        error,
      });
      throw new RequestError(status, error);
    };
    if (message.type !== MessageType.snap || message.snapshot === undefined) {
      reject(400, "wrong raft message type");
    }
    if (handler.isRemoved(message.from)) reject(403, "cannot process message from removed member");
    if (message.to !== own.memberId) reject(412, "to field mismatch");
    if (this.#senders.has(message.from)) reject(503, "another snapshot is being received");
  }

  async #receive(message: ReceivedMessage, format: SnapshotFormat, body: RequestBody): Promise<void> {
    const { handler, clock, logger, metrics } = this.#options;
    const from = formatHexId(message.from);
    const fields: LogFields = {
      "remote-snapshot-sender-id": from,
      "incoming-snapshot-index": message.snapshot?.metadata.index,
    };
    const startMs = clock.monotonicMs();
    let ok = false;
    const before = body.bytes;
    const received = (): number => body.bytes - before;
    logger.info("receiving database snapshot", fields);
    metrics.snapshotReceiveBegan(from);
    this.#senders.add(message.from);
    try {
      await handler.receiveSnapshot(message, { format, chunks: body });
      ok = true;
      logger.info("received and saved database snapshot", { ...fields, bytes: received() });
    } catch (error) {
      const text = formatError(error);
      const failed = { ...fields, bytes: received(), error: text };
      logger.warn("failed to save incoming database snapshot", failed);
      throw new RequestError(500, `failed to save KV snapshot (${text})`, { cause: error });
    } finally {
      this.#senders.delete(message.from);
      metrics.receivedBytes(from, received());
      metrics.snapshotReceiveEnded(from, { ok, seconds: (clock.monotonicMs() - startMs) / 1000 });
    }
  }
}
