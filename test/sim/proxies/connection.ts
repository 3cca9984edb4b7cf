// Replaces the gRPC library in simulated clients, with the project's own HTTP/2.
import { Duplex } from "node:stream";
import type { DuplexCall, StreamConnection, StreamMethod } from "../../../src/client/core/stream-connection.ts";
import { resetError } from "../../../src/client/light/grpc-response.ts";
import {
  checkHeaders,
  formatTimeout,
  type Metadata,
  parseStatus,
  type UnaryRequest,
} from "../../../src/client/light/index.ts";
import { type CallLimit, ClientError, notConnectedError, Status } from "../../../src/client/policy/index.ts";
import { encoded, prefixBytes } from "../../../src/proxy/core/index.ts";
import { ErrorCode, type HeaderPair, Http2ClientConnection, http2Limits } from "../../../src/wire/http2/index.ts";
import type { Process } from "./world.ts";

/** A stream that is not read must not block the others of its connection. */
const limits = { ...http2Limits, streamWindowBytes: 64 << 10, connectionWindowBytes: 2 ** 31 - 1 };

interface CallEvents<Response> {
  onResponse(response: Response, bytes: number): void;
  onEnd(error: ClientError | undefined, facts: { readonly isInsideMessage: boolean }): void;
}

export interface RawCall<Request> {
  send(request: Request): void;
  finish(): void;
  /** A paused call does not replenish its window. It still reports what arrives. */
  setPaused(isPaused: boolean): void;
  cancel(): void;
}

export class SimulatedConnection implements StreamConnection {
  readonly endpoint: string;
  receivedBytes = 0;
  readonly #socket: Duplex;
  readonly #http2: Http2ClientConnection;
  readonly #ready = Promise.withResolvers<SimulatedConnection>();

  /** @throws {ClientError} */
  static async dial(process: Process, url: string): Promise<SimulatedConnection> {
    const socket = await process.dial(url).catch(() => Promise.reject(notConnectedError(url)));
    return new SimulatedConnection(process, url, socket).#ready.promise;
  }

  private constructor({ clock, onInternalError }: Process, url: string, socket: Duplex) {
    this.endpoint = url;
    this.#socket = socket.on("data", (chunk) => (this.receivedBytes += chunk.length));
    this.#http2 = new Http2ClientConnection(socket, {
      ...{ clock, limits, onInternalError },
      onReady: () => this.#ready.resolve(this),
      onLeaving: () => this.#ready.reject(notConnectedError(url)),
      onClosed() {},
    });
  }

  get isOpen(): boolean {
    return this.#http2.isOpen;
  }

  call<Request, Response>(
    method: StreamMethod<Request, Response>,
    metadata: Metadata,
    events: CallEvents<Response>,
  ): RawCall<Request> {
    if (!this.isOpen) throw notConnectedError(this.endpoint);
    const fields = { ":method": "POST", ":scheme": "http", ":path": method.path, ":authority": "etcd" };
    const headers: HeaderPair[] = [...Object.entries(fields), ["content-type", "application/grpc"], ...metadata];
    /** The prefix or the message that is being read. */
    let part = { bytes: Buffer.alloc(prefixBytes), filled: 0, isPrefix: true };
    let owedBytes = 0;
    let isPaused = false;
    const setPaused = (pauses: boolean): void => {
      isPaused = pauses;
      if (isPaused || stream.isClosed) return;
      stream.consume(owedBytes);
      owedBytes = 0;
    };
    const cancel = (): void => stream.reset(ErrorCode.cancel);
    const end = (error: ClientError | undefined): void => {
      cancel();
      events.onEnd(error, { isInsideMessage: !part.isPrefix || part.filled > 0 });
    };
    const onData = (chunk: Buffer, from: number, to: number): void => {
      owedBytes += to - from;
      setPaused(isPaused);
      for (;;) {
        const { bytes, isPrefix } = part;
        const copied = chunk.copy(bytes, part.filled, from, to);
        from += copied;
        part.filled += copied;
        if (part.filled < bytes.length) return;
        part = {
          bytes: Buffer.allocUnsafe(isPrefix ? bytes.readUInt32BE(1) : prefixBytes),
          filled: 0,
          isPrefix: !isPrefix,
        };
        if (!isPrefix) events.onResponse(method.response.decode(bytes), bytes.length);
      }
    };
    const stream = this.#http2.request(
      headers,
      {
        onData,
        onHead: (head, isLast) =>
          isLast && end((head.status > 0 ? checkHeaders(head) : undefined) ?? parseStatus(head)),
        onReset: (code) =>
          end(
            this.#socket.destroyed ? new ClientError({ code: Status.unavailable, message: "EOF" }) : resetError(code),
          ),
        onTrailers() {},
        onDrain() {},
      },
      false,
    );
    const send = (request: Request): void => {
      const message = Buffer.concat([Buffer.alloc(prefixBytes), method.request.encode(request)]);
      message.writeUInt32BE(message.length - prefixBytes, 1);
      stream.sendPieces([message]);
    };
    return { send, finish: () => stream.finish(), setPaused, cancel };
  }

  /** Makes one attempt of a call. @throws {ClientError} */
  unary<Request, Response>(method: StreamMethod<Request, Response>, request: Request, metadata: Metadata = []) {
    return new Promise<Response>((onResponse, onEnd) => {
      const call = this.call(method, metadata, { onResponse, onEnd });
      call.send(request);
      call.finish();
    });
  }

  async send({ path, message, metadata }: UnaryRequest, limit: CallLimit): Promise<Buffer> {
    if (limit.error !== undefined) throw limit.error;
    const leftMs = limit.deadlineMs - limit.deps.monotonicMs();
    const timeout: Metadata = Number.isFinite(leftMs) ? [["grpc-timeout", formatTimeout(leftMs)]] : [];
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    let response: Buffer;
    const call = this.call({ path, request: { encode: () => message }, response: encoded }, [...timeout, ...metadata], {
      onResponse: (bytes) => (response = bytes),
      onEnd: (error) => (error === undefined ? resolve(response) : reject(error)),
    });
    call.send(message);
    call.finish();
    return limit.race(promise).finally(call.cancel);
  }

  openBidi<Request, Response>(method: StreamMethod<Request, Response>, metadata: Metadata): DuplexCall {
    const call = this.call(method, metadata, {
      onResponse: (response) => call.setPaused(!duplex.push(response)),
      onEnd: (error) => (error === undefined ? duplex.push(null) : duplex.emit("error", error)),
    });
    const duplex: Duplex = new Duplex({
      objectMode: true,
      read: () => call.setPaused(false),
      write: (request, _, done) => done(void call.send(request)),
      final: (done) => done(void call.finish()),
      destroy(error, done) {
        call.cancel();
        done(error);
      },
    });
    return Object.assign(duplex, { cancel: () => void duplex.destroy() });
  }

  openResponses<Request, Response>(
    method: StreamMethod<Request, Response>,
    call: { request: Request; metadata: Metadata },
  ): DuplexCall {
    return this.openBidi(method, call.metadata).end(call.request);
  }

  /** There are no keepalive pings, as every simulated silence ends. */
  track(): () => void {
    return () => {};
  }

  close(): void {
    this.#http2.destroy("the client has closed the connection");
  }
}
