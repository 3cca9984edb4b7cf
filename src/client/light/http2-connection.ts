import type { HeaderPair } from "../../wire/http2/index.ts";
import type { CallLimit } from "./call-limit.ts";
import { ClientError } from "./client-error.ts";
import { type ClientSettings, tlsFor } from "./client-options.ts";
import type { Connection, UnaryRequest } from "./connection.ts";
import { dialSession } from "./dial-session.ts";
import { type Endpoint, formatAuthority } from "./endpoint.ts";
import type { Http2Session } from "./http2-session.ts";
import { Status } from "./status.ts";
import type { TlsMaterial } from "./tls-files.ts";

type State =
  | { readonly kind: "closed" }
  | { readonly kind: "dialling"; readonly opened: Promise<void>; readonly abandon: () => void }
  | { readonly kind: "open"; readonly session: Http2Session };

/** A connection over the project's own HTTP/2. */
export class Http2Connection implements Connection {
  readonly endpoint: string;
  readonly #endpoint: Endpoint;
  readonly #settings: ClientSettings;
  #tls: TlsMaterial | undefined;
  #state: State = { kind: "closed" };

  constructor(endpoint: Endpoint, settings: ClientSettings) {
    this.endpoint = endpoint.text;
    this.#endpoint = endpoint;
    this.#settings = settings;
    this.#tls = tlsFor(endpoint, settings.tls);
  }

  get isOpen(): boolean {
    return this.#state.kind === "open" && this.#state.session.isOpen;
  }

  async open(limit: CallLimit): Promise<void> {
    if (this.isOpen) return;
    const dialling = this.#state.kind === "dialling" ? this.#state : this.#dial();
    this.#state = dialling;
    await limit.race(dialling.opened);
  }

  send(request: UnaryRequest, limit: CallLimit): Promise<Buffer> {
    const state = this.#state;
    if (limit.error !== undefined) return Promise.reject(limit.error);
    if (state.kind !== "open" || !state.session.isOpen) return Promise.reject(this.#lost());
    return new Promise((resolve, reject) => {
      const call = {
        authority: formatAuthority(this.#endpoint),
        path: request.path,
        metadata: withTimeout(request.metadata, limit),
        message: request.message,
        sink: request.sink,
        receiveBytesMax: this.#settings.receiveBytesMax,
      };
      const settle = (result: Buffer | ClientError): void => {
        unsubscribe();
        if (result instanceof ClientError) reject(this.#withEndpoint(result));
        else resolve(result);
      };
      const cancel = state.session.call(call, settle);
      const unsubscribe = limit.onEnd((error) => {
        cancel();
        settle(error);
      });
    });
  }

  close(): void {
    const state = this.#state;
    this.#state = { kind: "closed" };
    if (state.kind === "dialling") state.abandon();
    if (state.kind === "open") state.session.close();
  }

  #dial(): State & { kind: "dialling" } {
    const { dialTimeoutMs, keepaliveTimeMs, keepaliveTimeoutMs, deps } = this.#settings;
    const { pingsSilentServers, pingsIdleServers: isAlways, tls } = this.#settings;
    if (tls !== undefined) this.#tls = tlsFor(this.#endpoint, tls);
    const opening = dialSession({
      endpoint: this.#endpoint,
      tls: this.#tls,
      timeoutMs: dialTimeoutMs,
      deps,
      streamWindowBytes: this.#settings.streamWindowBytes,
      keepalive: pingsSilentServers
        ? { intervalMs: keepaliveTimeMs, timeoutMs: keepaliveTimeoutMs, isAlways }
        : undefined,
    });
    const opened = opening.session.then(
      (session) => {
        if (this.#state === dialling) this.#state = { kind: "open", session };
        else session.close();
      },
      (error: unknown) => {
        if (this.#state === dialling) this.#state = { kind: "closed" };
        throw error;
      },
    );
    // Waiting calls get the error. This handler prevents an unhandled rejection if none is waiting.
    opened.catch(() => {});
    const dialling = { kind: "dialling", opened, abandon: opening.abandon } as const;
    return dialling;
  }

  #lost(): ClientError {
    const message = "there is no connection available";
    return new ClientError({ code: Status.unavailable, message, endpoint: this.endpoint, isUnsent: true });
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
function formatTimeout(timeoutMs: number): string {
  const wholeMs = Math.max(1, Math.ceil(timeoutMs));
  return wholeMs < 1e8 ? `${wholeMs}m` : `${Math.min(Math.ceil(wholeMs / 1000), 99_999_999)}S`;
}
