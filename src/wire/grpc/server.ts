import type { Server as HttpServer } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock, Logger, MemoryBudget, Turns } from "../../platform/base/index.ts";
import {
  type ConnectionError,
  errorName,
  type HeaderPair,
  type Http2Connection,
  type Http2Limits,
  Http2Server,
  type Http2Stream,
  type KeepaliveOptions,
  logInternalErrors,
  type OnInternalError,
  type RequestHandler,
  type RequestHead,
  type StreamReceiver,
} from "../http2/index.ts";
import type { CallContext, CallHead, CallHooks } from "./call.ts";
import { sendBytesMax } from "./message-prefix.ts";
import { Metadata } from "./metadata.ts";
import { errorTrailers } from "./response-headers.ts";
import type { ServerMethod } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";
import { parseTimeoutMs } from "./timeout.ts";

/** Options for all calls, remote or local. */
export interface CallOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Largest request message. @default 4 MiB, grpc-go's; etcd sets its --max-request-bytes + 512 KiB */
  readonly maxReceiveBytes?: number;
  /** Largest response message. @default 2^31-1 */
  readonly maxSendBytes?: number;
  /** @default logs the error */
  readonly onInternalError?: OnInternalError;
  readonly hooks?: CallHooks;
  /** @default the error's own code */
  readonly findErrorCode?: CallContext["findErrorCode"];
}

export interface GrpcServerOptions extends CallOptions {
  /** See `Http2ServerOptions`. */
  readonly budget?: MemoryBudget;
  readonly turns?: Turns;
  readonly keepalive?: Partial<KeepaliveOptions>;
  /** @default 2^32-1 */
  readonly maxConcurrentStreams?: number;
  readonly limits?: Partial<Http2Limits>;
  /** Takes over sockets that use HTTP/1.1. */
  readonly http1?: HttpServer;
  /** Handles HTTP/2 requests that are not gRPC. @default responds with 415 */
  readonly onPlainRequest?: RequestHandler["onRequest"];
  readonly hooks?: CallHooks & ConnectionHooks;
}

interface ConnectionHooks {
  readonly onConnectionOpen?: (connection: Http2Connection) => void;
  readonly onConnectionClosed?: (connection: Http2Connection, error: ConnectionError | undefined) => void;
}

const receiveBytesDefault = 4 * 1024 * 1024;
const grpcContentType = /^application\/grpc(?:[+;].*)?$/i;
const discardingReceiver: StreamReceiver = { onData() {}, onTrailers() {}, onReset() {}, onDrain() {} };

/** The meaning of a request's headers to this server; the same for all requests with equal headers. */
type HeaderClassification =
  | { readonly kind: "plain" }
  | { readonly kind: "call"; readonly method: ServerMethod; readonly head: CallHead }
  | { readonly kind: "refused"; readonly code: StatusCode; readonly trailers: readonly HeaderPair[] };

class CachedClassification {
  readonly reading: HeaderClassification;

  constructor(reading: HeaderClassification) {
    this.reading = reading;
  }
}

/** Serves gRPC, and any other protocol on the same port, on sockets that others accept. */
export class GrpcServer implements RequestHandler {
  readonly #options: GrpcServerOptions;
  readonly #context: CallContext;
  readonly #http2: Http2Server;
  readonly #methods = new Map<string, ServerMethod>();
  readonly #services = new Set<string>();

  constructor(options: GrpcServerOptions) {
    this.#options = options;
    this.#context = callContext(options);
    const { http1, keepalive, maxConcurrentStreams, limits, hooks, budget, turns } = options;
    this.#http2 = new Http2Server({
      clock: options.clock,
      handler: this,
      onInternalError: this.#context.onInternalError,
      ...(budget && { budget }),
      ...(turns && { turns }),
      ...(http1 && { http1 }),
      ...(keepalive && { keepalive }),
      ...(maxConcurrentStreams !== undefined && { maxConcurrentStreams }),
      ...(limits && { limits }),
      ...(hooks?.onConnectionOpen && { onConnection: hooks.onConnectionOpen }),
      onConnectionClosed: (connection, error) => this.#onConnectionClosed(connection, error),
    });
  }

  get connectionCount(): number {
    return this.#http2.connectionCount;
  }

  /** Adds methods. This must happen before the first connection is accepted. */
  addService(methods: readonly ServerMethod[]): this {
    for (const method of methods) {
      this.#methods.set(method.path, method);
      this.#services.add(splitPath(method.path)?.service ?? "");
    }
    return this;
  }

  /** Takes over a connected socket: plain TCP, TLS after its handshake, or any byte stream. */
  accept(socket: Duplex): void {
    this.#http2.accept(socket);
  }

  /** Lets running calls finish; resolves when all clients are gone. Endless streams need `stop`. */
  gracefulStop(): Promise<void> {
    return this.#http2.gracefulStop();
  }

  /** Closes all connections; running calls are cancelled. */
  stop(): Promise<void> {
    return this.#http2.stop();
  }

  /** Implements `RequestHandler`. */
  onRequest(stream: Http2Stream, head: RequestHead, isLast: boolean): StreamReceiver {
    if (!(head.reading instanceof CachedClassification)) head.reading = new CachedClassification(this.#read(head));
    const { reading } = head.reading as CachedClassification;
    if (reading.kind === "plain") return this.#onPlain(stream, head, isLast);
    if (reading.kind === "refused") {
      stream.finish(reading.trailers);
      this.#context.hooks.onCallRejected?.({
        path: head.path,
        metadata: new Metadata(head.fields),
        peer: stream.peer,
        code: reading.code,
      });
      return discardingReceiver;
    }
    const call = reading.method.begin(stream, reading.head, this.#context);
    if (isLast) call.onEnd();
    return call;
  }

  #onPlain(stream: Http2Stream, head: RequestHead, isLast: boolean): StreamReceiver {
    if (this.#options.onPlainRequest !== undefined) {
      return this.#options.onPlainRequest(stream, head, isLast);
    }
    stream.finish([[":status", "415"]]);
    return discardingReceiver;
  }

  #read(head: RequestHead): HeaderClassification {
    if (!grpcContentType.test(head.contentType)) return { kind: "plain" };
    try {
      return this.#readCall(head);
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      return { kind: "refused", code: error.code, trailers: errorTrailers(error, [], true) };
    }
  }

  /** @throws {StatusError} with grpc-go's message. */
  #readCall(head: RequestHead): HeaderClassification {
    if (head.method !== "POST") {
      throw new StatusError(
        StatusCode.internal,
        `http2Server.operateHeaders parsed a :method field: ${head.method} which should be POST`,
      );
    }
    const encoding = head.get("grpc-encoding");
    const isGzipped = encoding === "gzip";
    if (encoding !== undefined && encoding !== "identity" && !isGzipped) {
      const text = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
      throw new StatusError(StatusCode.unimplemented, text, [["grpc-accept-encoding", "gzip"]]);
    }
    const timeout = head.get("grpc-timeout");
    const timeoutMs = timeout === undefined ? undefined : parseTimeoutMs(timeout);
    if (timeout !== undefined && timeoutMs === undefined) {
      throw new StatusError(StatusCode.internal, `malformed grpc-timeout: ${timeout}`);
    }
    const method = this.#methods.get(head.path);
    if (method === undefined) throw this.#unknownMethod(head.path);
    return {
      kind: "call",
      method,
      head: { path: head.path, metadata: new Metadata(head.fields), timeoutMs, isGzipped },
    };
  }

  #unknownMethod(path: string): StatusError {
    const parts = splitPath(path);
    let text = `malformed method name: ${JSON.stringify(path)}`;
    if (parts !== undefined) {
      text = this.#services.has(parts.service)
        ? `unknown method ${parts.method} for service ${parts.service}`
        : `unknown service ${parts.service}`;
    }
    return new StatusError(StatusCode.unimplemented, text);
  }

  #onConnectionClosed(connection: Http2Connection, error: ConnectionError | undefined): void {
    if (error !== undefined) {
      this.#options.logger.warn("closed a connection that broke HTTP/2's rules or limits", {
        remote: connection.peer.remoteAddress,
        code: errorName(error.code),
        reason: error.message,
      });
    }
    this.#options.hooks?.onConnectionClosed?.(connection, error);
  }
}

export function callContext(options: CallOptions): CallContext {
  return {
    clock: options.clock,
    onInternalError: options.onInternalError ?? logInternalErrors(options.logger),
    maxReceiveBytes: options.maxReceiveBytes ?? receiveBytesDefault,
    maxSendBytes: options.maxSendBytes ?? sendBytesMax,
    hooks: options.hooks ?? {},
    findErrorCode: options.findErrorCode ?? (({ code }) => code as StatusCode),
  };
}

export function createGrpcServer(options: GrpcServerOptions): GrpcServer {
  return new GrpcServer(options);
}

/** Splits "/package.Service/Method" as grpc-go does: at the last slash, without a leading one. */
function splitPath(path: string): { service: string; method: string } | undefined {
  const name = path.startsWith("/") ? path.slice(1) : path;
  const slash = name.lastIndexOf("/");
  if (slash < 0) return undefined;
  return { service: name.slice(0, slash), method: name.slice(slash + 1) };
}
