import {
  type CallLimit,
  ClientError,
  type ConnectionUse,
  hasOrderedProgress,
  notConnectedError,
  Status,
} from "../../../client/policy/index.ts";
import type { MonotonicMs, Timer } from "../../../platform/base/index.ts";
import { afterAbout } from "../../../platform/base/index.ts";
import { pushLimits } from "../../../wire/http/index.ts";
import { memberLimits } from "../limits.ts";
import { classifyHealth, type Health, isClearlyBetter, type MemberReport } from "./classify-health.ts";
import type { Member, MemberDeps } from "./member.ts";
import { MemberDialer } from "./member-dialer.ts";
import type { MemberLink } from "./member-link.ts";
import { type ProbeResult, probeRevision, probeState } from "./probe.ts";
import { readReports } from "./reports.ts";

/** What a member needs to know about the others. */
interface TrackerPool {
  changed(): void;
  /** Records a member's log index, and returns one that the cluster had reached before this round of polls. */
  exchangeIndex(index: number): number;
  /** @returns why the member must not be used; undefined if it may */
  findObjection(result: ProbeResult): string | undefined;
  compacted(): void;
  hasBetter(): boolean;
  /** Whether every member does. */
  keepsSharedCandidates(): boolean;
  isPreferred(): boolean;
  findHealthy(limit: CallLimit): Promise<MemberLink>;
}

/** The proxy's view of one member: its health, from its reports and from the progress of its requests. */
export class MemberTracker implements Member {
  readonly urls: readonly string[];
  readonly dialer: MemberDialer;
  readonly tieBreaker: number;
  readonly movables = new Set<ConnectionUse>();
  readonly separate: Member["separate"] = new Map();
  /** The shortest time in which it has responded since it connected. */
  roundTripMs: number = Number.POSITIVE_INFINITY;
  /** From its last report, also while it cannot be reached. */
  keepsSharedCandidates = false;
  revision = 0;
  readonly #deps: MemberDeps;
  readonly #pool: TrackerPool;
  #probed: ProbeResult | undefined;
  #reportedHealth: Health = "unfit";
  /** It has made no progress while another member did. */
  #isStalled = false;
  #isStopped = false;
  #isDestroyed = false;
  #failure = "";
  #loggedState = "unfit 0";
  /** The connection whose reports are read. */
  #followed: MemberLink | undefined;
  #pollTimer: Timer | undefined;
  #review: Timer | undefined;
  #changedMs: MonotonicMs = 0;
  /** Since when another member has looked clearly better, and since when one of those is known to be current. */
  #outrankedMs: MonotonicMs | undefined;
  #worseSinceMs: MonotonicMs | undefined;
  /** When the last successful linearizable read was sent. */
  #currentMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  #isCatchingUp = false;

  constructor(urls: readonly string[], deps: MemberDeps, pool: TrackerPool) {
    this.urls = urls;
    this.tieBreaker = deps.fraction();
    this.#deps = deps;
    this.#pool = pool;
    this.dialer = new MemberDialer(this, deps, {
      opened: (link) => (this.dialer.links.length === 1 ? this.#onConnected(link) : this.#changed()),
      failed: (url, reason) => this.#onDisconnected(url, reason),
      dead: (reason) => this.failed(reason),
      findHealthy: async (limit) => {
        const link = await pool.findHealthy(limit);
        // A member that reports its failure was not probed, and will also report the end of it.
        this.#isStalled = link.member !== this && !this.reportsFailure;
        this.#changed();
        return link;
      },
    });
  }

  get url(): string {
    return this.dialer.url;
  }

  get state(): MemberReport | undefined {
    return this.#probed?.state;
  }

  get canPush(): boolean {
    return this.#probed?.kind === "report" && this.#probed.state.canPush === true;
  }

  get mayFailCandidates(): boolean {
    return this.#isDestroyed || (this.keepsSharedCandidates && this.#pool.keepsSharedCandidates());
  }

  get reportsFailure(): boolean {
    return this.#reportedHealth === "leaderless" || this.state?.isStalled === true;
  }

  get hasOrderedProgress(): boolean {
    const probed = this.#probed;
    return probed?.kind === "report" || (probed?.kind === "status" && hasOrderedProgress(probed.version));
  }

  get lendsIdentity(): boolean {
    return this.#probed?.kind !== "report" && this.dialer.links.some(({ hasCommonName }) => hasCommonName);
  }

  /** Whether it is too early to tell if the member can be reached. */
  get isConnecting(): boolean {
    return this.#probed === undefined && (this.dialer.isDialling || this.dialer.links.length > 0);
  }

  get health(): Health {
    const health = this.#isStopped ? "unfit" : this.#reportedHealth;
    if (health === "unfit" || health === "learner") return health;
    if (this.dialer.links.every(({ isSilent }) => isSilent)) return "silent";
    return this.#isStalled && health === "fit" ? "behind" : health;
  }

  get impairment(): number {
    return this.state?.impairment ?? 0;
  }

  /** For how long its health and impairment have been the same. */
  get unchangedMs(): number {
    return this.#deps.clock.monotonicMs() - this.#changedMs;
  }

  get worseMs(): number {
    return this.#worseSinceMs === undefined ? 0 : this.#deps.clock.monotonicMs() - this.#worseSinceMs;
  }

  get openStreams(): number {
    return this.dialer.links.reduce((sum, { connection }) => sum + connection.openStreams, 0);
  }

  /** Why it cannot be reached; empty if it can. */
  get failure(): string {
    return this.#failure;
  }

  /** Probes the member. @returns the connection on which it has shown progress */
  async checkProgress(): Promise<MemberLink | undefined> {
    this.dialer.redialSoon();
    const link = this.#reportedHealth === "fit" ? this.dialer.link("common") : undefined;
    if (link === undefined || !(await link.makesProgress())) return undefined;
    this.#isStalled = false;
    return link;
  }

  /** Whether it has served a linearizable read since this time. If not, one begins, and the pool hears of a success. */
  checkCurrent(sinceMs: MonotonicMs): boolean {
    if (this.#currentMs >= sinceMs) return true;
    if (!this.#isCatchingUp && !this.reportsFailure) void this.#catchUp();
    return false;
  }

  /**
   * Call this whenever the state of any member has changed. A report is no proof that another member is better, because
   * one that has not noticed an election still reports its old leader.
   */
  compareWith(members: readonly MemberTracker[]): void {
    const better = members.filter((other) => isClearlyBetter(other, this));
    if (better.length === 0) {
      this.#outrankedMs = this.#worseSinceMs = undefined;
      return;
    }
    const nowMs = this.#deps.clock.monotonicMs();
    const sinceMs = this.#outrankedMs ?? nowMs;
    this.#outrankedMs = sinceMs;
    if (this.health === "unfit" || better.some((other) => other.checkCurrent(sinceMs))) this.#worseSinceMs ??= nowMs;
  }

  markLearner(): void {
    if (this.#probed?.kind === "withheld") this.#reportedHealth = "learner";
  }

  /** Gives up all connections to the member. It is dialled again later. */
  failed(reason: string): void {
    this.dialer.closeAll(reason);
    const error = new ClientError({ code: Status.unavailable, message: reason });
    for (const use of [...this.separate.keys()]) use.cancel(error);
  }

  /** Lets running requests finish, and moves streams to other members. */
  stop(): void {
    this.#isStopped = true;
    this.#pollTimer?.cancel();
    this.#review?.cancel();
    this.#review = undefined;
    this.dialer.stop();
    this.#moveStreams();
    this.#scheduleReview();
  }

  destroy(reason: string): void {
    this.#isDestroyed = true;
    this.movables.clear();
    this.stop();
    this.failed(reason);
  }

  async #catchUp(): Promise<void> {
    const link = this.dialer.link("common");
    if (link === undefined) return;
    const sentMs = this.#deps.clock.monotonicMs();
    this.#isCatchingUp = true;
    const revision = await probeRevision(link);
    this.#isCatchingUp = false;
    if (revision === undefined) return;
    this.#currentMs = sentMs;
    this.revision = Math.max(this.revision, revision);
    this.#pool.changed();
  }

  /** The member may have restarted with older data. */
  #onConnected(link: MemberLink): void {
    this.revision = 0;
    this.#currentMs = Number.NEGATIVE_INFINITY;
    void this.#follow(link);
  }

  #onDisconnected(address: string, reason: string): void {
    if (this.dialer.links.length === 0) {
      const isNew = this.urls.length === 1 ? reason !== this.#failure : this.#failure === "";
      if (isNew) this.#deps.logger.warn("a member cannot be reached", { address, error: reason });
      this.#failure = reason;
      this.#probed = this.#followed = undefined;
      this.#reportedHealth = "unfit";
      this.#isStalled = false;
      this.roundTripMs = Number.POSITIVE_INFINITY;
      // A member that is going away still serves its streams briefly.
      this.#moveStreams();
    }
    this.#changed();
  }

  /** Polls the member, and then reads its reports for as long as it pushes them. */
  async #follow(link: MemberLink): Promise<void> {
    const { clock } = this.#deps;
    const isCurrent = (): boolean => this.#followed === link && !this.#isStopped;
    const sentMs = clock.monotonicMs();
    this.#followed = link;
    this.#pollTimer?.cancel();
    const result = await probeState(link);
    if (!isCurrent()) return;
    if (result === "loop") return this.failed("it leads back to this proxy");
    if (result !== "silent") this.#update(result, sentMs);
    while (isCurrent() && this.canPush && (await this.#readPushed(link)));
    if (!isCurrent()) return;
    this.#pollTimer = afterAbout(clock, memberLimits.pollMs, () => {
      const { links } = this.dialer;
      if (isCurrent()) void this.#follow(links.find(({ isSilent }) => !isSilent) ?? links[0]!);
    });
  }

  /** @returns whether to open the next stream at once */
  async #readPushed(link: MemberLink): Promise<boolean> {
    const { clock } = this.#deps;
    const isInUse = (): boolean => this.movables.size > 0 || this.#pool.isPreferred();
    const hasHeartbeats = isInUse();
    const sentMs = clock.monotonicMs();
    const outcome = await readReports(link, {
      query: hasHeartbeats ? "?follow&heartbeat" : "?follow",
      silenceMs: (hasHeartbeats ? pushLimits.heartbeatMs : pushLimits.reportMs) + link.path.silenceMs,
      onLine: (state) => {
        if (!link.isOpen) return false;
        if (state !== undefined) this.#update({ kind: "report", state }, sentMs);
        if (this.health === "fit") link.noteHealthyReport();
        return hasHeartbeats === isInUse();
      },
    });
    if (outcome === "silent" && !(await link.makesProgress())) this.#changed();
    return outcome === "ended" && clock.monotonicMs() - sentMs >= memberLimits.pollMs;
  }

  #update(result: ProbeResult, sentMs: MonotonicMs): void {
    const { clock, logger } = this.#deps;
    const elapsedMs = clock.monotonicMs() - sentMs;
    const reason = this.#pool.findObjection(result);
    // Handling a report may have replaced the pool's members, including this one.
    if (this.#isStopped) return;
    if (reason !== undefined) {
      if (reason !== this.#failure)
        logger.error("a member of another cluster is not used", { address: this.url, reason });
      this.failed(reason);
      return;
    }
    const isCompacted = this.#probed !== undefined && result.state?.compactRevision !== this.state?.compactRevision;
    this.#probed = result;
    this.revision = Math.max(this.revision, result.state?.revision ?? 0);
    this.keepsSharedCandidates = result.kind === "report" && result.state.keepsSharedCandidates === true;
    if (isCompacted && this.movables.size > 0) this.#pool.compacted();
    this.#failure = "";
    this.roundTripMs = Math.min(this.roundTripMs, elapsedMs);
    this.dialer.confirm();
    if (result.kind === "withheld") this.#reportedHealth = result.hasLeader ? "fit" : "leaderless";
    else {
      const expected = this.#pool.exchangeIndex(result.state.committed);
      // A member that pushes reports a lag as a stall, and would not report the end of a lag found here.
      const applied = this.canPush ? Number.POSITIVE_INFINITY : result.state.applied;
      this.#reportedHealth = classifyHealth({ ...result.state, applied }, expected);
    }
    this.#changed();
  }

  #changed(): void {
    const { health, impairment } = this;
    if (`${health} ${impairment}` !== this.#loggedState && health !== "unfit") {
      const fields = { address: this.url, state: health, ...(impairment > 0 && { impairment }) };
      this.#deps.logger.info("a member's state has changed", fields);
    }
    if (`${health} ${impairment}` !== this.#loggedState) this.#changedMs = this.#deps.clock.monotonicMs();
    this.#loggedState = `${health} ${impairment}`;
    this.#scheduleReview();
    this.#pool.changed();
  }

  /** While the member is unhealthy, checks whether it has recovered, and whether its streams can leave. */
  #scheduleReview(): void {
    const { clock } = this.#deps;
    const { health } = this;
    const isSettled = health === "unfit" ? this.movables.size === 0 : health === "fit" && this.impairment === 0;
    if (isSettled) return;
    this.#review ??= clock.after(memberLimits.pollMs, () => {
      this.#review = undefined;
      this.#changed();
      if (this.#isStalled || this.health === "silent") void this.checkProgress();
      const { unhealthy, slowDisk } = memberLimits.worseMs;
      if (this.#isStopped || this.worseMs >= (this.impairment === 1 ? slowDisk : unhealthy)) this.#moveStreams();
    });
  }

  #moveStreams(): void {
    if (this.movables.size === 0 || !this.#pool.hasBetter()) return;
    const reason = notConnectedError(this.url);
    for (const stream of [...this.movables]) stream.cancel(reason);
  }
}
