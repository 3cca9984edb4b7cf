import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import type { Clock, Logger, MonotonicMs, Timer } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { Http2ClientConnection, type Http2Limits, type OnInternalError } from "../../../wire/http2/index.ts";
import { upstreamLimits } from "../limits.ts";
import { classifyHealth, type Health } from "./classify-health.ts";
import { LivenessCheck } from "./liveness-check.ts";
import { probeMember } from "./probe.ts";

/** A stream that can continue at another member. */
export interface Movable {
  /** Leaves this member, if there is another one that can serve. */
  move(): void;
  /** Refreshes the stream's position, so that it can resume even after a long idle period. */
  refreshPosition(): void;
}

/** Lease renewals and the calls of heavy clients use separate connections, so that they do not delay each other. */
export type Lane = "common" | "renewals" | "bulk";

export interface UpstreamDeps {
  readonly http2Limits: Http2Limits;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onInternalError?: OnInternalError;
  /** Connects to a client URL, with TLS if its scheme requires it. */
  dial(url: string): Promise<Duplex>;
  /** The value of `via` for this proxy's own requests. */
  readonly via: string;
  /** See `ReportRequest`. */
  readonly describe?: () => string;
  /** If this is 0, the operating system's connect timeout applies. */
  readonly dialTimeoutMs: number;
  readonly failureWaitMs: number;
  /** How long a member may accept no data; 0: no timeout. */
  readonly writeTimeoutMs: number;
  /** How long a member may send nothing although it is probed. If this is 0, `upstreamLimits.silenceMs` applies. */
  readonly readTimeoutMs: number;
}

interface UpstreamEvents {
  /** Called when the member becomes available or unavailable. */
  changed(): void;
  /** Log index that the cluster had reached before this round of probes. */
  expectedIndex(): number;
  reached(index: number): void;
  /** Returns false if the member belongs to another cluster and must not be used. */
  isOfCluster(clusterId: bigint): boolean;
  /** Whether the member may be used although it does not name its cluster. */
  mayWithhold(): boolean;
  /** @returns why the member must not be used; undefined if it may */
  reported(report: ClusterReport): string | undefined;
}

interface DialAttempt {
  readonly lane: Lane;
  /** The attempt has connected or failed. */
  isOver: boolean;
  timer: Timer | undefined;
  connection: Http2ClientConnection | undefined;
}

/**
 * The proxy's view of one member. It dials the member's URLs in turn, keeps the HTTP/2 connections, and probes the
 * member's health. It asks streams to move elsewhere when the member fails or stays unhealthy.
 */
export class Upstream {
  readonly urls: readonly string[];
  /** Streams open on this member. */
  readonly movables = new Set<Movable>();
  /** Called with the reason when the member is marked as failed, although its connections may be open. */
  readonly onFailure = new Set<(reason: string) => void>();
  readonly #deps: UpstreamDeps;
  readonly #events: UpstreamEvents;
  readonly #connections: Http2ClientConnection[] = [];
  /** The subset of `#connections` that is dedicated to a single lane. */
  readonly #dedicated = new Map<Lane, Http2ClientConnection>();
  #health: Health = "unfit";
  #impairment = 0;
  #memberId = 0n;
  #hasCommonName = false;
  #isReporting = false;
  #urlIndex = 0;
  #isDialling = false;
  /** The last attempt to open an additional connection has failed. */
  #isRefusing = false;
  #isStopped = false;
  #failure = "";
  #badReports = 0;
  #dueStreams = 0;
  #refreshCursor: Iterator<Movable, undefined> = this.movables.values();
  #dialTimer: Timer | undefined;
  #probeTimer: Timer | undefined;
  #redialAtMs: MonotonicMs = 0;
  readonly #liveness = new WeakMap<Http2ClientConnection, LivenessCheck>();

  constructor(urls: readonly string[], deps: UpstreamDeps, events: UpstreamEvents) {
    this.urls = urls;
    this.#deps = deps;
    this.#events = events;
    this.#dial();
  }

  /** The address in use. */
  get url(): string {
    return this.urls[this.#urlIndex % this.urls.length]!;
  }

  /** The member's ID, or 0 until a probe has returned it. */
  get memberId(): bigint {
    return this.#memberId;
  }

  /** Whether the member would authenticate a v2 client without a password as the CN of the proxy's certificate. */
  get lendsIdentity(): boolean {
    return this.#hasCommonName && !this.#isReporting;
  }

  get isConnected(): boolean {
    return this.#connections.length > 0;
  }

  get health(): Health {
    return this.isConnected && !this.#isStopped ? this.#health : "unfit";
  }

  /** See `rateImpairment`. An impaired member is used only while no other is better. */
  get impairment(): number {
    return this.#impairment;
  }

  get openStreams(): number {
    let streams = 0;
    for (const connection of this.#connections) streams += connection.openStreams;
    return streams;
  }

  /** Why it cannot be reached; empty if it can. */
  get failure(): string {
    return this.isConnected ? "" : this.#failure;
  }

  /**
   * Returns a connection with room for another request. If there is none, it opens one and returns undefined, and the
   * `changed` event follows. Lanes share a connection only if the member accepts no further ones.
   */
  connection(lane: Lane = "common"): Http2ClientConnection | undefined {
    const own = this.#dedicated.get(lane);
    if (own?.hasRoom) return own;
    if (lane !== "common" && own === undefined && this.#grow(lane) && !this.#isRefusing) return undefined;
    const [renewals, bulk] = [this.#dedicated.get("renewals"), this.#dedicated.get("bulk")];
    for (const one of this.#connections) if (one !== renewals && one !== bulk && one.hasRoom) return one;
    this.#grow("common");
    return this.#isRefusing ? [bulk, renewals].find((one) => one?.hasRoom) : undefined;
  }

  /** @returns whether a connection is being opened */
  #grow(lane: Lane): boolean {
    if (!this.isConnected || this.#connections.length >= upstreamLimits.connectionsMax) return false;
    if (!this.#isRefusing || this.#deps.clock.monotonicMs() >= this.#redialAtMs) this.#dial(lane);
    return this.#isDialling;
  }

  /** Redials a failed member early. Called when no other member is available. */
  redialSoon(): void {
    if (this.isConnected || this.#isDialling || this.#isStopped) return;
    // Every waiting request calls this, so it must not postpone the redial.
    const soonMs = this.#deps.clock.monotonicMs() + upstreamLimits.redialMs;
    if (soonMs < this.#redialAtMs) this.#dialIn(upstreamLimits.redialMs);
  }

  #dialIn(delayMs: number): void {
    const { clock } = this.#deps;
    this.#redialAtMs = clock.monotonicMs() + delayMs;
    this.#dialTimer?.cancel();
    this.#dialTimer = clock.after(delayMs, () => this.#dial());
  }

  /** Marks the member as failed for a reason other than a closed connection. */
  failed(reason: string): void {
    for (const connection of [...this.#connections]) connection.destroy(reason);
    for (const listener of [...this.onFailure]) listener(reason);
  }

  /** Lets in-flight requests finish, and moves streams to other members. */
  stop(): void {
    this.#isStopped = true;
    this.#dialTimer?.cancel();
    this.#probeTimer?.cancel();
    for (const movable of [...this.movables]) movable.move();
    for (const connection of [...this.#connections]) connection.leave();
  }

  /** Closes all connections immediately. */
  destroy(reason = "the proxy is shutting down"): void {
    this.#isStopped = true;
    this.#dialTimer?.cancel();
    this.#probeTimer?.cancel();
    this.failed(reason);
  }

  #dial(lane: Lane = "common"): void {
    if (this.#isDialling || this.#isStopped) return;
    this.#isDialling = true;
    const { clock, dialTimeoutMs } = this.#deps;
    const attempt: DialAttempt = { lane, isOver: false, timer: undefined, connection: undefined };
    if (dialTimeoutMs > 0) {
      attempt.timer = clock.after(dialTimeoutMs, () =>
        this.#dialFailed(attempt, `no connection within ${dialTimeoutMs} ms`),
      );
    }
    this.#deps.dial(this.url).then(
      (socket) => {
        if (attempt.isOver || this.#isStopped) socket.on("error", () => undefined).destroy();
        else this.#handshake(socket, attempt);
      },
      (error: unknown) => this.#dialFailed(attempt, error instanceof Error ? error.message : String(error)),
    );
  }

  /** The kernel accepts connections even for a process that hangs, so wait for the server's SETTINGS frame. */
  #handshake(socket: Duplex, attempt: DialAttempt): void {
    const connection: Http2ClientConnection = new Http2ClientConnection(socket, {
      clock: this.#deps.clock,
      limits: this.#deps.http2Limits,
      onInternalError: this.#deps.onInternalError,
      onReady: () => {
        if (attempt.isOver) return;
        attempt.isOver = true;
        attempt.timer?.cancel();
        this.#isDialling = this.#isRefusing = false;
        this.#hasCommonName = Boolean((socket as Partial<TLSSocket>).getX509Certificate?.()?.subject?.match(/^CN=/m));
        if (attempt.lane !== "common" && this.isConnected) this.#dedicated.set(attempt.lane, connection);
        this.#connections.push(connection);
        this.#liveness.set(connection, new LivenessCheck(connection, this.#deps));
        if (this.#connections.length === 1) void this.#probe();
        else this.#events.changed();
      },
      onLeaving: (reason) => {
        if (this.#connections.includes(connection)) this.#lose(connection, reason);
        else this.#dialFailed(attempt, reason);
      },
      onClosed: () => {},
    });
    attempt.connection = connection;
  }

  #dialFailed(attempt: DialAttempt, reason: string): void {
    if (attempt.isOver) return;
    attempt.isOver = true;
    attempt.timer?.cancel();
    attempt.connection?.destroy(reason);
    this.#isDialling = false;
    if (this.isConnected) {
      // Only an additional connection failed.
      this.#redialAtMs = this.#deps.clock.monotonicMs() + upstreamLimits.redialMs;
      this.#isRefusing = true;
      this.#events.changed();
      return;
    }
    this.#urlIndex++;
    this.#markUnreachable(reason);
  }

  #lose(connection: Http2ClientConnection, reason: string): void {
    this.#connections.splice(this.#connections.indexOf(connection), 1);
    for (const [lane, dedicated] of this.#dedicated) if (dedicated === connection) this.#dedicated.delete(lane);
    if (this.isConnected) return;
    this.#health = "unfit";
    this.#probeTimer?.cancel();
    this.#markUnreachable(reason);
    // A member that is going away still serves its streams briefly.
    for (const movable of [...this.movables]) movable.move();
  }

  #markUnreachable(reason: string): void {
    if (this.#isStopped) return;
    const { logger, failureWaitMs } = this.#deps;
    if (reason !== this.#failure) {
      logger.warn("a member cannot be reached", { address: this.url, error: reason });
    }
    this.#failure = reason;
    this.#dialIn(Math.max(failureWaitMs, upstreamLimits.redialMs));
    this.#events.changed();
  }

  /** Polls the member's status while it is connected. */
  async #probe(): Promise<void> {
    const { clock } = this.#deps;
    this.#checkLiveness();
    const [connection, ...others] = this.#connections;
    if (connection === undefined || this.#isStopped) return;
    this.#probeTimer = clock.after(upstreamLimits.probeMs, () => void this.#probe());
    this.#refreshPositions();
    const expected = this.#events.expectedIndex();
    const request = { ...this.#deps, authority: new URL(this.url).host };
    // The other connections only need a liveness check.
    for (const other of others) void probeMember(other, request);
    const result = await probeMember(connection, request);
    if (result.kind === "silent" || this.#isStopped || !this.#connections.includes(connection)) return;
    this.#isReporting = result.kind === "report";
    if (result.kind === "loop") return this.failed("it leads back to this proxy");
    if (result.kind === "withheld") {
      if (!this.#events.mayWithhold()) return this.#reject("it belongs to another cluster");
      return this.#setHealth(result.hasLeader ? "fit" : "leaderless");
    }
    const { state } = result;
    if (result.kind === "report") {
      const objection = this.#events.reported(result.state);
      if (objection !== undefined) return this.#reject(objection);
    } else if (!this.#events.isOfCluster(state.clusterId)) return this.#reject("it belongs to another cluster");
    // Handling the report may have replaced the pool's members, including this one.
    if (this.#isStopped) return;
    this.#memberId = state.memberId;
    this.#events.reached(state.committed);
    this.#setHealth(classifyHealth(state, expected), result.kind === "report" ? result.state.impairment : 0);
  }

  /** Excludes the member until the next probe. A learner that withholds its status is only noticed by a rejection. */
  markLearner(): void {
    if (this.#health !== "unfit") this.#setHealth("unfit");
  }

  #checkLiveness(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const dead = this.#connections.flatMap((connection) => {
      const reason = this.#liveness.get(connection)?.check(nowMs);
      return reason === undefined ? [] : [{ connection, reason }];
    });
    if (dead.length > 0 && dead.length === this.#connections.length) this.failed(dead[0]!.reason);
    else for (const { connection, reason } of dead) connection.destroy(reason);
  }

  /** Refreshes the positions of an equal share of the streams on each probe. */
  #refreshPositions(): void {
    // An iterator that does not advance keeps every table that its Set has had since.
    if (this.movables.size === 0) this.#refreshCursor = this.movables.values();
    this.#dueStreams += this.movables.size / upstreamLimits.progressProbes;
    for (; this.#dueStreams >= 1; this.#dueStreams--) {
      let next = this.#refreshCursor.next();
      if (next.done) {
        this.#refreshCursor = this.movables.values();
        next = this.#refreshCursor.next();
      }
      next.value?.refreshPosition();
    }
  }

  #setHealth(health: Health, impairment = 0): void {
    const isChanged = health !== this.#health || impairment !== this.#impairment;
    this.#impairment = impairment;
    this.#health = health;
    this.#failure = "";
    this.#badReports = health === "fit" && impairment === 0 ? 0 : this.#badReports + 1;
    if (isChanged) {
      const fields = { address: this.url, state: health, ...(impairment > 0 && { impairment }) };
      this.#deps.logger.info("a member's state has changed", fields);
    }
    this.#events.changed();
    if (this.#badReports < upstreamLimits.badReportsMax) return;
    for (const movable of [...this.movables]) movable.move();
  }

  #reject(reason: string): void {
    if (reason !== this.#failure) {
      this.#deps.logger.error("a member of another cluster is not used", { address: this.url, reason });
    }
    this.#health = "unfit";
    this.failed(reason);
  }
}
