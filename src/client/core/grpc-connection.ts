import type { Socket } from "node:net";
import {
  Client as Channel,
  connectivityState,
  Metadata as GrpcMetadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import { timerDelayMsMax } from "../../platform/base/long-timer.ts";
import {
  type ClientSettings,
  clientLimits,
  dialSession,
  type Endpoint,
  type Metadata,
  type TlsMaterial,
  tlsFor,
  type UnaryRequest,
} from "../light/index.ts";
import { type CallLimit, ClientError, notConnectedError } from "../policy/index.ts";
import { fromServiceError } from "./grpc-error.ts";
import { grpcTransport } from "./grpc-transport.ts";
import type { DuplexCall, ReadableCall, StreamConnection, StreamMethod } from "./stream-connection.ts";

const silenceCheckMs = 1_000;

/** A connection over the gRPC library, for streams and unary calls. Its channel is closed instead of reconnected. */
export class GrpcConnection implements StreamConnection {
  readonly endpoint: string;
  readonly #channel: Channel;
  readonly #settings: ClientSettings;
  readonly #closed = new AbortController();
  /** The functions that fail the pending calls. */
  readonly #calls = new Set<(reason: ClientError) => void>();
  #begunCalls = 0;
  #socket: Socket | undefined;
  #silenceTimer: NodeJS.Timeout | undefined;

  /** @throws {ClientError} whose message says why the endpoint is unreachable */
  static async dial(endpoint: Endpoint, settings: ClientSettings, limit: CallLimit): Promise<GrpcConnection> {
    const { dialTimeoutMs: timeoutMs, deps } = settings;
    const tls = tlsFor(endpoint, settings.tls);
    const connection = new GrpcConnection(endpoint, settings, tls);
    const part = limit.within(timeoutMs);
    try {
      if (await part.race(connection.#connect())) return connection;
      connection.close();
      // The library does not report why an endpoint is unreachable. A second dial throws the reason.
      (await dialSession({ endpoint, tls, timeoutMs, deps }, part)).close();
      throw dialError(endpoint, "the connection was lost");
    } catch (error) {
      connection.close();
      throw part.error === undefined ? error : dialError(endpoint, "i/o timeout");
    } finally {
      part.release();
    }
  }

  private constructor(endpoint: Endpoint, settings: ClientSettings, tls: TlsMaterial | undefined) {
    this.endpoint = endpoint.text;
    this.#settings = settings;
    const onSocket = (socket: Socket): void => {
      // The calls learn of errors from the library, which does not always have a listener.
      this.#socket = socket.on("error", () => {});
    };
    const { target, credentials, options } = grpcTransport({ endpoint, tls, signal: this.#closed.signal, onSocket });
    this.#channel = new Channel(target, credentials, {
      ...options,
      "grpc.max_receive_message_length": settings.receiveBytesMax,
      "grpc.max_send_message_length": settings.sendBytesMax,
      "grpc-node.flow_control_window": clientLimits.receiveWindowBytes,
      "grpc.keepalive_time_ms": Math.min(settings.keepaliveTimeMs, timerDelayMsMax),
      // The library would also give up while the ping's ACK waits behind a large response. See `track`.
      "grpc.keepalive_timeout_ms": timerDelayMsMax,
      // Clients in the same process must not share connections.
      "grpc.use_local_subchannel_pool": 1,
    });
  }

  /** @throws {ClientError} if the connection accepts no more calls */
  get #openChannel(): Channel {
    if (!this.#isReady) throw notConnectedError(this.endpoint);
    this.#begunCalls++;
    return this.#channel;
  }

  get isOpen(): boolean {
    return this.#isReady && this.#begunCalls < clientLimits.callsPerConnectionMax;
  }

  get #isReady(): boolean {
    return this.#channel.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  get receivedBytes(): number {
    return this.#socket?.bytesRead ?? 0;
  }

  send({ path, message, metadata }: UnaryRequest, limit: CallLimit): Promise<Buffer> {
    if (limit.error !== undefined) return Promise.reject(limit.error);
    return new Promise((resolve, reject) => {
      const call = this.#openChannel.makeUnaryRequest<Buffer, Buffer>(
        path,
        (bytes) => bytes,
        (bytes) => bytes,
        message,
        grpcMetadata(metadata),
        callOptions(limit),
        (error: ServiceError | null, response?: Buffer) => {
          unsubscribe();
          untrack();
          if (error !== null) reject(fromServiceError(error, this.endpoint));
          else resolve(response!);
        },
      );
      const fail = (error: ClientError): void => {
        reject(error);
        call.cancel();
      };
      const unsubscribe = limit.onEnd(fail);
      const untrack = this.track(fail);
    });
  }

  openBidi<Request, Response>(method: StreamMethod<Request, Response>, metadata: Metadata): DuplexCall {
    return this.#openChannel.makeBidiStreamRequest<Request, Response>(
      method.path,
      (message) => method.request.encode(message),
      (bytes) => method.response.decode(bytes),
      grpcMetadata(metadata),
    );
  }

  openResponses<Request, Response>(
    method: StreamMethod<Request, Response>,
    call: { readonly request: Request; readonly metadata: Metadata; readonly limit: CallLimit },
  ): ReadableCall {
    return this.#openChannel.makeServerStreamRequest<Request, Response>(
      method.path,
      (message) => method.request.encode(message),
      (bytes) => method.response.decode(bytes),
      call.request,
      grpcMetadata(call.metadata),
      callOptions(call.limit),
    );
  }

  /**
   * Registers a pending call. The library pings while there is one, so a connection that receives nothing at all for
   * the keepalive time and timeout is dead.
   * @returns a function to call when the call has ended
   */
  track(fail: (reason: ClientError) => void): () => void {
    this.#calls.add(fail);
    this.#silenceTimer ??= this.#startSilenceTimer();
    return () => this.#calls.delete(fail);
  }

  close(): void {
    clearInterval(this.#silenceTimer);
    this.#channel.close();
    this.#closed.abort();
  }

  /** Counts ticks instead of reading a clock, so that a pause of this process does not count as silence. */
  #startSilenceTimer(): NodeJS.Timeout {
    const { keepaliveTimeMs, keepaliveTimeoutMs } = this.#settings;
    let { receivedBytes } = this;
    let silentMs = 0;
    return setInterval(() => {
      silentMs = receivedBytes === this.receivedBytes ? silentMs + silenceCheckMs : 0;
      receivedBytes = this.receivedBytes;
      if (this.#calls.size === 0) {
        clearInterval(this.#silenceTimer);
        this.#silenceTimer = undefined;
      } else if (silentMs >= keepaliveTimeMs + keepaliveTimeoutMs) {
        const message = "keepalive ping failed to receive ACK within timeout";
        const reason = new ClientError({ code: status.UNAVAILABLE, message, endpoint: this.endpoint });
        for (const fail of [...this.#calls]) fail(reason);
        this.close();
      }
    }, silenceCheckMs).unref();
  }

  /** @returns whether the first attempt to connect has succeeded */
  async #connect(): Promise<boolean> {
    const channel = this.#channel.getChannel();
    for (let state = channel.getConnectivityState(true); ;) {
      await new Promise((resolve) => channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, resolve));
      state = channel.getConnectivityState(false);
      if (state !== connectivityState.CONNECTING) return state === connectivityState.READY;
    }
  }
}

function dialError({ text: endpoint }: Endpoint, reason: string): ClientError {
  const message = `transport: Error while dialing: dial ${endpoint}: ${reason}`;
  return new ClientError({ code: status.UNAVAILABLE, message, endpoint, isUnsent: true });
}

function grpcMetadata(metadata: Metadata): GrpcMetadata {
  const into = new GrpcMetadata();
  for (const [name, value] of metadata) into.set(name, value);
  return into;
}

function callOptions({ deadlineMs, deps }: CallLimit): { deadline?: number } {
  if (!Number.isFinite(deadlineMs)) return {};
  return { deadline: Date.now() + Math.max(0, deadlineMs - deps.monotonicMs()) };
}
