import type { HeaderPair } from "../../wire/http2/index.ts";
import type { CallLimit } from "../policy/index.ts";
import { ClientError, notConnectedError } from "../policy/index.ts";
import { type ClientSettings, tlsFor } from "./client-options.ts";
import type { Connection, UnaryRequest } from "./connection.ts";
import { dialSession } from "./dial-session.ts";
import { type Endpoint, formatAuthority } from "./endpoint.ts";
import type { Http2Session } from "./http2-session.ts";

/** A connection over the project's own HTTP/2. */
export class Http2Connection implements Connection {
  readonly endpoint: string;
  readonly #endpoint: Endpoint;
  readonly #settings: ClientSettings;
  readonly #session: Http2Session;

  /** @throws {ClientError} whose message says why the endpoint is unreachable */
  static async dial(endpoint: Endpoint, settings: ClientSettings, limit: CallLimit): Promise<Http2Connection> {
    const { dialTimeoutMs: timeoutMs, deps } = settings;
    const plan = { endpoint, tls: tlsFor(endpoint, settings.tls), timeoutMs, deps };
    return new Http2Connection(endpoint, settings, await dialSession(plan, limit));
  }

  private constructor(endpoint: Endpoint, settings: ClientSettings, session: Http2Session) {
    this.endpoint = endpoint.text;
    this.#endpoint = endpoint;
    this.#settings = settings;
    this.#session = session;
  }

  get isOpen(): boolean {
    return this.#session.isOpen;
  }

  get receivedBytes(): number {
    return this.#session.receivedBytes;
  }

  send(request: UnaryRequest, limit: CallLimit): Promise<Buffer> {
    if (limit.error !== undefined) return Promise.reject(limit.error);
    if (!this.isOpen) return Promise.reject(notConnectedError(this.endpoint));
    return new Promise((resolve, reject) => {
      const call = {
        authority: formatAuthority(this.#endpoint),
        path: request.path,
        metadata: withTimeout(request.metadata, limit),
        message: request.message,
        receiveBytesMax: this.#settings.receiveBytesMax,
      };
      const settle = (result: Buffer | ClientError): void => {
        unsubscribe();
        if (result instanceof ClientError) reject(this.#withEndpoint(result));
        else resolve(result);
      };
      const cancel = this.#session.call(call, settle);
      const unsubscribe = limit.onEnd((error) => {
        cancel();
        settle(error);
      });
    });
  }

  close(): void {
    this.#session.close();
  }

  #withEndpoint({ code, message, isUnsent }: ClientError): ClientError {
    return new ClientError({ code, message, isUnsent, endpoint: this.endpoint });
  }
}

function withTimeout(metadata: readonly HeaderPair[], { deadlineMs, deps }: CallLimit): readonly HeaderPair[] {
  if (!Number.isFinite(deadlineMs)) return metadata;
  return [["grpc-timeout", formatTimeout(deadlineMs - deps.monotonicMs())], ...metadata];
}

/** Formats `grpc-timeout`, which allows at most eight digits and a unit (gRPC over HTTP/2, "Timeout"). */
export function formatTimeout(timeoutMs: number): string {
  const wholeMs = Math.max(1, Math.ceil(timeoutMs));
  return wholeMs < 1e8 ? `${wholeMs}m` : `${Math.min(Math.ceil(wholeMs / 1000), 99_999_999)}S`;
}
