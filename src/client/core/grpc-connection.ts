import {
  Client as Channel,
  type ClientUnaryCall,
  connectivityState,
  Metadata as GrpcMetadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import {
  type CallLimit,
  ClientError,
  type ClientSettings,
  type Connection,
  dialFailure,
  type Endpoint,
  type Metadata,
  type TlsMaterial,
  tlsFor,
  type UnaryRequest,
} from "../light/index.ts";
import { fromServiceError } from "./grpc-error.ts";
import { grpcTransport } from "./grpc-transport.ts";
import { streamLimits } from "./limits.ts";

/** A connection over the gRPC library, for streams and unary calls. */
export class GrpcConnection implements Connection {
  readonly endpoint: string;
  readonly #endpoint: Endpoint;
  readonly #settings: ClientSettings;
  #tls: TlsMaterial | undefined;
  #channel: Channel;

  /** Only connects when `open` is called. @throws {TlsFileError} */
  constructor(endpoint: Endpoint, settings: ClientSettings) {
    this.endpoint = endpoint.text;
    this.#endpoint = endpoint;
    this.#settings = settings;
    this.#tls = tlsFor(endpoint, settings.tls);
    this.#channel = this.#makeChannel();
  }

  get channel(): Channel {
    return this.#channel;
  }

  get isOpen(): boolean {
    return this.channel.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Later calls use a new connection. Calls on the current one continue. */
  replace(): void {
    const before = this.#channel;
    this.#channel = this.#makeChannel();
    before.close();
  }

  #makeChannel(): Channel {
    const settings = this.#settings;
    const { target, credentials, options } = grpcTransport(this.#endpoint, this.#tls);
    return new Channel(target, credentials, {
      ...options,
      "grpc.max_receive_message_length": settings.receiveBytesMax,
      "grpc.max_send_message_length": settings.sendBytesMax,
      "grpc.keepalive_time_ms": settings.keepaliveTimeMs,
      "grpc.keepalive_timeout_ms": settings.keepaliveTimeoutMs,
      "grpc.keepalive_permit_without_calls": settings.pingsIdleServers ? 1 : 0,
      "grpc.initial_reconnect_backoff_ms": streamLimits.redialMs,
      "grpc.max_reconnect_backoff_ms": streamLimits.redialMsMax,
      // Clients in the same process must not share connections.
      "grpc.use_local_subchannel_pool": 1,
    });
  }

  async open(limit: CallLimit): Promise<void> {
    this.#renewTls();
    const part = limit.within(this.#settings.dialTimeoutMs);
    try {
      await this.#ready(part);
    } finally {
      part.release();
    }
  }

  send({ path, message, metadata }: UnaryRequest, limit: CallLimit): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let call: ClientUnaryCall | undefined;
      const unsubscribe = limit.onEnd((error) => {
        reject(error);
        call?.cancel();
      });
      if (limit.error !== undefined) return;
      call = this.channel.makeUnaryRequest<Buffer, Buffer>(
        path,
        (bytes) => bytes,
        (bytes) => bytes,
        message,
        grpcMetadata(metadata),
        callOptions(limit),
        (error: ServiceError | null, response?: Buffer) => {
          unsubscribe();
          if (error !== null) reject(fromServiceError(error, this.endpoint));
          else resolve(response!);
        },
      );
    });
  }

  close(): void {
    this.channel.close();
  }

  /** Replaces a disconnected channel if the TLS files have changed since it was created. */
  #renewTls(): void {
    const { tls } = this.#settings;
    if (tls === undefined) return;
    const current = tlsFor(this.#endpoint, tls);
    if (current === this.#tls || this.isOpen) return;
    this.#tls = current;
    this.replace();
  }

  /** Rejects as soon as the server refuses a connection. */
  async #ready(limit: CallLimit): Promise<void> {
    const connection = this.channel.getChannel();
    for (;;) {
      const state = connection.getConnectivityState(true);
      if (state === connectivityState.READY) return;
      if (state === connectivityState.SHUTDOWN) throw this.#dialError(this.#formatDialError("closed"));
      if (state === connectivityState.TRANSIENT_FAILURE) throw await this.#failure(limit);
      const changed = new Promise<void>((resolve) => {
        // Callers that cancel stop waiting in other ways, but the library needs a deadline. If it is less than a
        // millisecond away, the library calls back at once, and this loop would block everything else.
        const latest = Date.now() + Math.max(1, this.#settings.dialTimeoutMs);
        connection.watchConnectivityState(state, latest, () => resolve());
      });
      try {
        await limit.race(changed);
      } catch {
        throw this.#dialError(this.#formatDialError("i/o timeout"));
      }
    }
  }

  async #failure(limit: CallLimit): Promise<ClientError> {
    const { dialTimeoutMs: timeoutMs, deps } = this.#settings;
    const plan = { endpoint: this.#endpoint, tls: this.#tls, timeoutMs, deps };
    const found = await dialFailure(plan, limit);
    return this.#dialError(found?.message ?? this.#formatDialError("the connection was lost"));
  }

  #formatDialError(reason: string): string {
    return `transport: Error while dialing: dial ${this.endpoint}: ${reason}`;
  }

  #dialError(message: string): ClientError {
    return new ClientError({ code: status.UNAVAILABLE, message, endpoint: this.endpoint, isUnsent: true });
  }
}

export function grpcMetadata(metadata: Metadata): GrpcMetadata {
  const into = new GrpcMetadata();
  for (const [name, value] of metadata) into.set(name, value);
  return into;
}

export function callOptions({ deadlineMs, deps }: CallLimit): { deadline?: number } {
  if (!Number.isFinite(deadlineMs)) return {};
  return { deadline: Date.now() + Math.max(0, deadlineMs - deps.monotonicMs()) };
}
