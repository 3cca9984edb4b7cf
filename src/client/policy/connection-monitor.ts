// Judges one connection by whether its member makes progress. A host that has lost power closes no connection, and a
// member that is cut off from its peers still accepts them. So the member is probed, with a request that needs a
// quorum, whenever something has waited on the connection for a while. An unused connection costs nothing.
import { type Timer, TransientMap } from "../../platform/base/index.ts";
import { CallLimit, type ClientDeps } from "./call-limit.ts";
import { ClientError, canceledError, closedError } from "./client-error.ts";
import { policyLimits } from "./limits.ts";
import type { StallAction } from "./retry-rules.ts";
import { Status } from "./status.ts";

/** One connection to a member. It is never reopened. */
export interface MemberConnection {
  /** The endpoint as the user wrote it. */
  readonly endpoint: string;
  /** Whether it accepts new calls. */
  readonly isOpen: boolean;
  readonly receivedBytes: number;
  close(): void;
}

/** A call or a stream on a connection. */
export interface ConnectionUse {
  readonly kind: "call" | "stream";
  readonly requestBytes: number;
  readonly onStall: StallAction;
  /** It is a Lock or Campaign RPC, whose cancellation makes the member delete a key. */
  readonly isCandidate?: boolean | undefined;
  cancel(reason: ClientError): void;
}

/** The result of the last probe. A member is `failing` if it responds, but has no quorum or cannot serve. */
type Health = "healthy" | "failing" | "silent";

interface MonitorDeps {
  readonly deps: ClientDeps;
  /** The time after which a probe counts as unanswered. It outlives the connection, because it belongs to the path. */
  readonly path: { silenceMs: number };
  /** Undefined if the member is never probed. @throws {ClientError} */
  readonly probe: ((limit: CallLimit) => Promise<unknown>) | undefined;
  readonly probesStreams: boolean;
  /** Resolves with a connection that makes progress, which may be this one. @throws {ClientError} at the limit */
  findHealthy(limit: CallLimit): Promise<MemberConnection>;
  /**
   * Decides whether to cancel streams and writes too, after the repeatable calls have moved to the healthy connection.
   * @default true at once
   */
  confirmLeaving?(limit: CallLimit): Promise<boolean>;
  onClosed(): void;
}

export class ConnectionMonitor<C extends MemberConnection> {
  readonly connection: C;
  readonly #deps: MonitorDeps;
  /** Ends when the connection is closed. */
  readonly #life: CallLimit;
  readonly #uses = new TransientMap<number, { readonly use: ConnectionUse; readonly beganMs: number }>();
  #nextUseId = 0;
  #health: Health = "healthy";
  #probe: Promise<void> | undefined;
  #check:
    | { readonly kind: "idle" }
    | { readonly kind: "scheduled"; readonly dueMs: number; readonly timer: Timer }
    | { readonly kind: "running"; readonly limit: CallLimit } = { kind: "idle" };
  #checkedMs = Number.NEGATIVE_INFINITY;
  #progressMs = Number.NEGATIVE_INFINITY;
  #isRetired = false;

  constructor(connection: C, deps: MonitorDeps) {
    this.connection = connection;
    this.#deps = deps;
    this.#life = new CallLimit(deps.deps, {});
  }

  get isUsable(): boolean {
    return !this.#isRetired && this.#health !== "silent" && this.connection.isOpen;
  }

  /** @returns a function to call when the use has ended */
  add(use: ConnectionUse): () => void {
    const nowMs = this.#deps.deps.monotonicMs();
    const id = this.#nextUseId++;
    this.#uses.add(id, { use, beganMs: nowMs });
    this.#schedule(nowMs + this.#intervalMs(use));
    return () => {
      if (!this.#uses.delete(id) || this.#uses.size > 0) return;
      this.#stopCheck();
      if (this.#isRetired) this.close();
    };
  }

  /** Traffic has shown that the member makes progress, which replaces the next probe for streams. */
  noteProgress(): void {
    this.#progressMs = this.#deps.deps.monotonicMs();
  }

  /** Probes the member, or joins the pending probe. */
  async makesProgress(): Promise<boolean> {
    const { probe } = this.#deps;
    if (probe === undefined) return true;
    this.#probe ??= new Promise((resolve) => void this.#runProbe(probe, resolve));
    await this.#probe;
    return this.#health === "healthy";
  }

  /** Treats the connection as silent without waiting for a probe, and cancels what can be repeated elsewhere. */
  abandon(): void {
    this.#health = "silent";
    this.#cancel("move");
    void this.makesProgress();
  }

  cancelAll(): void {
    for (const action of ["move", "fail", "wait"] as const) this.#cancel(action);
  }

  /** Closes the connection after its last use. */
  retire(): void {
    this.#isRetired = true;
    if (this.#uses.size === 0) this.close();
  }

  close(): void {
    if (this.#life.error !== undefined) return;
    this.#life.end(closedError());
    this.#stopCheck();
    this.connection.close();
    this.#deps.onClosed();
  }

  /** The probe continues after the verdict "silent", so that a late response can reverse it. */
  async #runProbe(probe: NonNullable<MonitorDeps["probe"]>, onVerdict: () => void): Promise<void> {
    const { deps, path } = this.#deps;
    const sentMs = deps.monotonicMs();
    const limit = this.#life.within();
    this.#detectSilence(limit, onVerdict).catch(() => {});
    // A member checks for a leader before it checks credentials, so even a rejection counts as a response.
    const isHealthy = await probe(limit).then(
      () => true,
      (error: unknown) => error instanceof ClientError && !error.isTransient,
    );
    if (limit.error !== undefined) this.#health = "silent";
    else this.#health = isHealthy ? "healthy" : "failing";
    limit.end(canceledError());
    if (deps.monotonicMs() - sentMs < policyLimits.silenceMs) path.silenceMs = policyLimits.silenceMs;
    if (this.#health === "healthy" && this.#check.kind === "running") this.#stopCheck();
    this.#probe = undefined;
    onVerdict();
  }

  /** @throws {ClientError} when the probe ends */
  async #detectSilence(limit: CallLimit, onVerdict: () => void): Promise<void> {
    const { path } = this.#deps;
    let waitMs = path.silenceMs;
    for (const { use } of this.#uses.values()) waitMs += use.requestBytes / policyLimits.slowLinkBytesPerMs;
    for (let isBusy = true; isBusy; waitMs = path.silenceMs) {
      const { receivedBytes } = this.connection;
      await limit.pause(waitMs);
      isBusy = this.connection.receivedBytes - receivedBytes >= policyLimits.busyBytes;
    }
    this.#health = "silent";
    path.silenceMs = Math.min(2 * path.silenceMs, policyLimits.silenceMsMax);
    onVerdict();
    await limit.pause(policyLimits.recoveryMs);
    limit.end(canceledError());
    this.retire();
  }

  #intervalMs({ kind, onStall }: ConnectionUse): number {
    if (this.#deps.probe === undefined) return Number.POSITIVE_INFINITY;
    if (kind === "call") return policyLimits.overdueMs;
    return this.#deps.probesStreams && onStall !== "wait" ? policyLimits.streamProbeMs : Number.POSITIVE_INFINITY;
  }

  #nextDueMs(): number {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const { use, beganMs } of this.#uses.values()) {
      const sinceMs = Math.max(beganMs, this.#checkedMs, use.kind === "stream" ? this.#progressMs : beganMs);
      dueMs = Math.min(dueMs, sinceMs + this.#intervalMs(use));
    }
    return dueMs;
  }

  #schedule(dueMs: number): void {
    const check = this.#check;
    if (!Number.isFinite(dueMs) || check.kind === "running" || this.#life.error !== undefined) return;
    if (check.kind === "scheduled" && check.dueMs <= dueMs) return;
    this.#stopCheck();
    const { deps } = this.#deps;
    const timer = deps.after(Math.max(0, dueMs - deps.monotonicMs()), async () => {
      // The use that set the timer may have ended.
      if (this.#nextDueMs() <= dueMs) await this.#runCheck();
      this.#check = { kind: "idle" };
      this.#schedule(this.#nextDueMs());
    });
    this.#check = { kind: "scheduled", dueMs, timer };
  }

  #stopCheck(): void {
    const check = this.#check;
    if (check.kind === "running") check.limit.end(canceledError());
    if (check.kind !== "scheduled") return;
    check.timer.cancel();
    this.#check = { kind: "idle" };
  }

  /** Nothing is cancelled unless another connection does better: without a quorum, leaving would only add failures. */
  async #runCheck(): Promise<void> {
    const limit = this.#life.within();
    this.#check = { kind: "running", limit };
    try {
      if (await limit.race(this.makesProgress())) return;
      if ((await this.#deps.findHealthy(limit)) === this.connection) return;
      const graceEndMs = limit.deps.monotonicMs() + policyLimits.writeGraceMs;
      this.#cancel("move", "call");
      if (this.#deps.confirmLeaving !== undefined && !(await this.#deps.confirmLeaving(limit))) return;
      this.#cancel("move");
      await limit.pause(graceEndMs - limit.deps.monotonicMs());
      if (!(await limit.race(this.makesProgress()))) this.#cancel("fail");
    } catch (error) {
      // The limit ends when the member recovers, or when nothing waits for it any more.
      if (limit.error === undefined) throw error;
    } finally {
      limit.release();
      this.#checkedMs = this.#deps.deps.monotonicMs();
    }
  }

  #cancel(action: StallAction, kind?: ConnectionUse["kind"]): void {
    const { endpoint } = this.connection;
    const reason = new ClientError({ code: Status.unavailable, message: `${endpoint} makes no progress`, endpoint });
    for (const [id, { use }] of [...this.#uses]) {
      if (use.onStall === action && use.kind === (kind ?? use.kind) && this.#uses.get(id) !== undefined)
        use.cancel(reason);
    }
  }
}
