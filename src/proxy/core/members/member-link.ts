import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import {
  type CallLimit,
  ClientError,
  ConnectionMonitor,
  type ConnectionUse,
  type MemberConnection,
  policyLimits,
  Status,
} from "../../../client/policy/index.ts";
import type { Reservation } from "../../../platform/base/index.ts";
import { type HeaderPair, Http2ClientConnection } from "../../../wire/http2/index.ts";
import { memberLimits, streamLimits } from "../limits.ts";
import { LivenessCheck } from "./liveness-check.ts";
import type { Member, MemberDeps } from "./member.ts";
import { probeProgress } from "./probe.ts";

/**
 * Each lane has its own connections. A member serves its connections in turn, and under memory pressure it sheds load
 * from the largest first. So heavy clients are kept apart from light ones, and lease renewals from other calls.
 * "streams" takes the watches and waiting calls that would leave too little room for calls in their own lane.
 */
export type Lane = "common" | "renewals" | "bulk" | "bulkRenewals" | "streams";

export function chooseLane({ account }: Reservation, isRenewal = false): Lane {
  const isHeavy = account.bytes - account.idleBytes > streamLimits.lightClientBytesMax;
  if (isRenewal) return isHeavy ? "bulkRenewals" : "renewals";
  return isHeavy ? "bulk" : "common";
}

interface LinkOptions {
  readonly member: Member;
  readonly deps: MemberDeps;
  readonly url: string;
  readonly lane: Lane;
  /** The member's SETTINGS have arrived. The kernel accepts connections even for a process that hangs. */
  onReady(): void;
  onLeaving(reason: string): void;
  onClosed(): void;
  onSilent(): void;
  onDead(reason: string): void;
  /** See `ConnectionMonitor`. */
  findHealthy(limit: CallLimit): Promise<MemberLink>;
}

/** One HTTP/2 connection to a member, which `client/policy` monitors like that of any client. */
export class MemberLink implements MemberConnection {
  readonly member: Member;
  readonly deps: MemberDeps;
  readonly endpoint: string;
  readonly authority: string;
  readonly lane: Lane;
  readonly connection: Http2ClientConnection;
  readonly liveness: LivenessCheck;
  readonly monitor: ConnectionMonitor<MemberLink>;
  /** Whether the proxy's own certificate has a CN. */
  readonly hasCommonName: boolean;
  readonly path: { silenceMs: number } = { silenceMs: policyLimits.silenceMs };
  receivedBytes = 0;
  /** The value of `receivedBytes` when a probe last found the connection silent. */
  #silentAtBytes = -1;
  readonly #onSilent: () => void;
  /** The Lock and Campaign calls on this connection. */
  readonly #candidates = new Set<ConnectionUse>();
  #isGivenUp = false;
  #pingedMs = Number.NEGATIVE_INFINITY;

  constructor(socket: Duplex, options: LinkOptions) {
    const { deps, url, onReady, onLeaving } = options;
    const { clock, onInternalError, http2Limits: limits } = deps;
    this.member = options.member;
    this.deps = deps;
    this.endpoint = url;
    this.authority = url.startsWith("unix") ? "localhost" : url.trim().replace(/^\w+:\/\/|\/.*/g, "");
    this.#onSilent = options.onSilent;
    this.lane = options.lane;
    this.hasCommonName = /^CN=/m.test((socket as Partial<TLSSocket>).getX509Certificate?.()?.subject ?? "");
    socket.on("data", (chunk: Buffer) => {
      this.receivedBytes += chunk.length;
    });
    const onClosed = (): void => {
      this.liveness.stop();
      this.monitor.close();
      options.onClosed();
    };
    this.connection = new Http2ClientConnection(socket, {
      clock,
      limits,
      onInternalError,
      onReady,
      onLeaving,
      onClosed,
    });
    this.liveness = new LivenessCheck(this.connection, deps, options.onDead);
    this.monitor = new ConnectionMonitor<MemberLink>(this, {
      deps: {
        monotonicMs: () => clock.monotonicMs(),
        after: (ms, run) => clock.after(ms, run),
        fraction: deps.fraction,
      },
      path: this.path,
      probe: () => this.#probe(),
      probesStreams: true,
      findHealthy: async (limit) => {
        this.#noteFailedProbe();
        const healthy = await options.findHealthy(limit);
        // The member is well and this connection is alive, so it is only busy.
        return healthy.member === this.member && !this.isSilent ? this : healthy;
      },
      confirmLeaving: (limit) => this.#confirmLeaving(limit),
      onClosed() {},
    });
  }

  get isOpen(): boolean {
    return this.connection.isOpen;
  }

  /** Nothing at all arrives. Only then can another connection to the same member help. */
  get isSilent(): boolean {
    return this.#silentAtBytes === this.receivedBytes;
  }

  /** Registers a call or a stream for failover. @returns a function to call when it has ended */
  use(use: ConnectionUse): () => void {
    if (use.isCandidate !== true) return this.#register(use);
    const release = this.#register(this.#guard(use));
    this.#candidates.add(use);
    return () => {
      this.#candidates.delete(use);
      release();
    };
  }

  /** Makes a Lock or Campaign ignore cancellations while they are unsafe. */
  #guard(use: ConnectionUse): ConnectionUse {
    const { kind, onStall, requestBytes } = use;
    const cancel = (reason: ClientError): void => {
      if (this.member.mayFailCandidates) use.cancel(reason);
    };
    return { kind, onStall, requestBytes, cancel };
  }

  #register(use: ConnectionUse): () => void {
    const release = this.monitor.add(use);
    if (use.kind !== "stream" || use.onStall !== "move") return release;
    this.member.movables.add(use);
    return () => {
      this.member.movables.delete(use);
      release();
    };
  }

  /** Like `use`, for a request on a connection of its own. It is also cancelled if the member is given up. */
  useBeside(request: ConnectionUse): () => void {
    const use = request.isCandidate === true ? this.#guard(request) : request;
    const release = this.#register(use);
    this.member.separate.set(use, this);
    return () => {
      this.member.separate.delete(use);
      release();
    };
  }

  /** Call this when the connection is lost. Nothing monitors the requests beside it any more, so they end soon too. */
  endBeside(): void {
    const { separate } = this.member;
    if (separate.size === 0) return;
    this.deps.clock.after(policyLimits.writeGraceMs, () => {
      const reason = new ClientError({ code: Status.unavailable, message: "the connection to the member was lost" });
      for (const [use, link] of [...separate]) if (link === this && use.onStall !== "wait") use.cancel(reason);
    });
  }

  async makesProgress(): Promise<boolean> {
    const isHealthy = await this.monitor.makesProgress();
    if (!isHealthy) this.#noteFailedProbe();
    return isHealthy;
  }

  /** Reports replace probes. But late probes raise the timeout for silence, and only a fast one lowers it again. */
  noteHealthyReport(): void {
    this.monitor.noteProgress();
    if (this.path.silenceMs > policyLimits.silenceMs) void this.makesProgress();
  }

  pseudoHeaders(method: string, path: string): HeaderPair[] {
    return [
      [":method", method],
      [":scheme", this.connection.peer.isEncrypted ? "https" : "http"],
      [":path", path],
      [":authority", this.authority],
    ];
  }

  close(): void {
    this.connection.destroy("the connection was closed");
  }

  /** Closes a connection that seems dead. The member may only be paused, so it stays for calls that must not fail. */
  giveUp(reason: string): void {
    const isKept = this.#candidates.size > 0 && !this.member.mayFailCandidates;
    this.#isGivenUp = true;
    this.liveness.stop();
    if (!isKept) this.connection.destroy(reason);
    this.connection.leave(reason);
    if (isKept) this.monitor.cancelAll();
  }

  /** Members that are slow together recover at different moments, so one response from another proves little. */
  async #confirmLeaving(limit: CallLimit): Promise<boolean> {
    const { member, receivedBytes } = this;
    const { silent, stalled } = memberLimits.worseMs;
    await limit.pause(silent);
    if (this.isSilent) return true;
    if (member.worseMs > 0) await limit.pause(Math.ceil(stalled - member.worseMs) + 1);
    // The report of its recovery may be queued behind large responses. The next check decides then.
    if (this.receivedBytes - receivedBytes >= memberLimits.backlogBytes) return false;
    return member.health !== "fit" && member.worseMs >= stalled;
  }

  #noteFailedProbe(): void {
    if (this.isSilent || !this.liveness.isWaiting || this.monitor.isUsable) return;
    this.#silentAtBytes = this.receivedBytes;
    this.#onSilent();
  }

  /** The ping tells a dead connection from a member that waits for a quorum. */
  async #probe(): Promise<void> {
    // A paused member would read all pings at once, and close the connection because they are too many.
    if (this.#isGivenUp) return;
    // A fleet must not add to the load of members that have already reported their failure.
    const { reportsFailure } = this.member;
    const sendsRequest = this.connection.hasFreeStream && !reportsFailure;
    const nowMs = this.deps.clock.monotonicMs();
    if (sendsRequest || nowMs - this.#pingedMs >= memberLimits.pingMs) {
      this.#pingedMs = nowMs;
      this.connection.ping();
      this.liveness.expectResponse();
    }
    if (reportsFailure) throw new Error("the member reports that it cannot serve");
    if (sendsRequest) await probeProgress(this);
  }
}
