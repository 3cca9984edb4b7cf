import type { Server as HttpServer } from "node:http";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  afterAbout,
  type Clock,
  type MemoryBudget,
  type Timer,
  Turns,
  unlimitedBudget,
} from "../../platform/base/index.ts";
import { type ConnectionOptions, Http2Connection, unlimitedStreams } from "./connection.ts";
import type { ConnectionError } from "./error-code.ts";
import { FirstHeads } from "./first-heads.ts";
import { type OnInternalError, throwLater } from "./internal-error.ts";
import { type Http2Limits, streamWindowFor, withLimits } from "./limits.ts";
import { Slab } from "./outbox.ts";
import { defaultKeepalive, type KeepaliveOptions } from "./ping-policy.ts";
import { PrefaceReader } from "./preface-reader.ts";
import type { RequestHandler } from "./requests.ts";
import { openAccount } from "./socket-account.ts";

export interface Http2ServerOptions {
  readonly clock: Clock;
  readonly handler: RequestHandler;
  /** Gets an account for each socket, also for those that `http1` takes over. @default no limit */
  readonly budget?: MemoryBudget;
  /** Shared with other work for clients. @default the server's own */
  readonly turns?: Turns;
  /** @default throws the error as an uncaught exception */
  readonly onInternalError?: OnInternalError;
  /** Takes over sockets whose first bytes are not HTTP/2's preface. Without it they are closed. */
  readonly http1?: HttpServer;
  readonly keepalive?: Partial<KeepaliveOptions>;
  /** Streams a client may have open at once. @default 2^32-1 as in etcd: then `limits.openStreams` applies */
  readonly maxConcurrentStreams?: number;
  /** Only tests and benchmarks should need other limits. */
  readonly limits?: Partial<Http2Limits>;
  readonly onConnection?: (connection: Http2Connection) => void;
  /** `error` is set if the client violated the protocol or a limit. */
  readonly onConnectionClosed?: (connection: Http2Connection, error: ConnectionError | undefined) => void;
}

/** Serves HTTP/2 on sockets accepted by the caller: plain, TLS, or any other byte stream. */
export class Http2Server {
  readonly #options: Http2ServerOptions;
  readonly #budget: MemoryBudget;
  readonly #limits: Http2Limits;
  readonly #ofConnections: ConnectionOptions;
  readonly #connections = new Set<Http2Connection>();
  readonly #prefaces = new Set<PrefaceReader>();
  #sweepTimer: Timer | undefined;
  #isLeaving = false;
  #onEmpty: (() => void)[] = [];

  constructor(options: Http2ServerOptions) {
    this.#options = options;
    this.#budget = options.budget ?? unlimitedBudget();
    this.#limits = withLimits({ streamWindowBytes: streamWindowFor(this.#budget.fullBytes), ...options.limits });
    const { clock, onInternalError = throwLater } = options;
    this.#ofConnections = {
      clock,
      limits: this.#limits,
      slab: new Slab(),
      turns: options.turns ?? new Turns(clock),
      handler: options.handler,
      onInternalError,
      firstHeads: new FirstHeads(),
      keepalive: { ...defaultKeepalive, ...options.keepalive },
      maxConcurrentStreams: options.maxConcurrentStreams ?? unlimitedStreams,
      onClosed: (closed, error) => this.#onClosed(closed, error),
    };
  }

  /** The number of connections that have sent the HTTP/2 preface. */
  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Takes over a connected socket. TLS sockets must have completed their handshake. */
  accept(socket: Duplex): void {
    if (this.#isLeaving) {
      socket.destroy();
      return;
    }
    if (openAccount(socket, this.#budget) === undefined) return;
    if (socket instanceof Socket) socket.setNoDelay(true);
    const preface = new PrefaceReader(socket, {
      timeoutSweeps: (this.#limits.prefaceSeconds * 1000) / this.#limits.sweepMs,
      onHttp2: (rest) => this.#begin(socket, rest),
      onOther: () => this.#handOver(socket),
      onDone: () => this.#prefaces.delete(preface),
    });
    this.#prefaces.add(preface);
    this.#armSweep();
  }

  /** Lets clients finish their requests; resolves when all connections are closed. Accepts no more. */
  async gracefulStop(): Promise<void> {
    this.#isLeaving = true;
    for (const preface of [...this.#prefaces]) preface.destroy();
    for (const connection of [...this.#connections]) connection.leave();
    await this.#empty();
  }

  /** Closes all connections now; their requests are cancelled. */
  async stop(): Promise<void> {
    this.#isLeaving = true;
    for (const preface of [...this.#prefaces]) preface.destroy();
    for (const connection of [...this.#connections]) connection.destroy();
    await this.#empty();
    this.#sweepTimer?.cancel();
  }

  #begin(socket: Duplex, rest: Buffer): void {
    const connection = new Http2Connection(socket, this.#ofConnections);
    this.#connections.add(connection);
    this.#options.onConnection?.(connection);
    connection.receive(rest);
  }

  #handOver(socket: Duplex): void {
    if (this.#options.http1 === undefined) socket.destroy();
    else this.#options.http1.emit("connection", socket);
  }

  #onClosed(connection: Http2Connection, error: ConnectionError | undefined): void {
    this.#connections.delete(connection);
    this.#options.onConnectionClosed?.(connection, error);
    if (this.#connections.size > 0) return;
    const waiting = this.#onEmpty;
    this.#onEmpty = [];
    for (const resolve of waiting) resolve();
  }

  #empty(): Promise<void> {
    if (this.#connections.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#onEmpty.push(resolve));
  }

  /** Runs only while there are connections. */
  #armSweep(): void {
    this.#sweepTimer ??= afterAbout(this.#options.clock, this.#limits.sweepMs, () => {
      this.#sweepTimer = undefined;
      for (const preface of [...this.#prefaces]) preface.sweep();
      for (const connection of [...this.#connections]) connection.sweep();
      if (this.#connections.size > 0 || this.#prefaces.size > 0) this.#armSweep();
    });
  }
}
