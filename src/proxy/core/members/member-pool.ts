import { backoffMs, type CallLimit, closedError } from "../../../client/policy/index.ts";
import { type Clock, createCondition, type Finding, type Logger, type Timer } from "../../../platform/base/index.ts";
import { upstreamLimits } from "../limits.ts";
import { choose } from "./classify-health.ts";
import type { Member, UpstreamDeps } from "./member.ts";
import { closedAfterHandshake } from "./member-dialer.ts";
import type { Lane, MemberLink } from "./member-link.ts";
import type { ProbeResult } from "./probe.ts";
import { Upstream } from "./upstream.ts";

/** Which member serves a client. It stays the same while it can serve, as if the client were connected to it. */
export interface ClientSession {
  upstream: Upstream | undefined;
  /** It stays even if the member is impaired. */
  readonly isPinned?: boolean;
  /** See `InterruptedWatches`. */
  interrupted?: { readonly count: number; readonly history: History } | undefined;
}

/** The revisions between two restores or recoveries, compared by identity. */
export interface History {
  /** The cluster's revision when the proxy found it. */
  readonly revision: number;
}

interface PoolOptions extends UpstreamDeps {
  /** @returns why the member at these URLs must not be used; undefined if it may */
  findObjection?(result: ProbeResult, urls: readonly string[]): string | undefined;
  /** Called when the state of a member has changed. */
  changed?(): void;
  /** When the certificate that is presented to members expires. */
  certificateEnd?(): Date | undefined;
  /** Whether a learner gets the requests if there is no other member. */
  readonly usesLearners?: boolean;
}

interface LinkRequest {
  readonly session: ClientSession;
  readonly lane: Lane;
  /** @default upstreamLimits.memberWaitMs */
  readonly waitMs?: number | undefined;
  /** Dials the unreachable members at once, and waits only for these dials. */
  readonly failsFast?: boolean | undefined;
}

/** Chooses among the members. */
export class MemberPool {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly fraction: () => number;
  /** Called when a member that serves streams reports a compaction. */
  readonly compactionListeners = new Set<() => void>();
  readonly #options: PoolOptions;
  #upstreams: readonly Upstream[] = [];
  readonly #waiting = new Set<() => void>();
  #retryTimer: Timer | undefined;
  /** The highest log index reported: so far, before this round of polls, and before the previous one. */
  #indexes = { latest: 0, round: 0, previous: 0, roundStartMs: 0 };
  #turn = 0;
  #states = "";
  #history: History = { revision: 0 };
  #isStopped = false;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.clock = options.clock;
    this.logger = options.logger;
    this.fraction = options.fraction;
  }

  get upstreams(): readonly Upstream[] {
    return this.#upstreams;
  }

  /** The members that are healthy enough to serve any request. */
  get fit(): readonly Upstream[] {
    return this.#upstreams.filter(({ health }) => health === "fit");
  }

  get history(): History {
    return this.#history;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /**
   * Starts a new history after a restore or recovery. All member connections and their requests are dropped, because
   * the new log and revisions do not continue the old ones.
   */
  startHistory(history: History): void {
    this.#history = history;
    this.#indexes = { latest: 0, round: 0, previous: 0, roundStartMs: 0 };
    this.#destroyAll("the cluster was restored or recovered");
    this.#changed();
  }

  /** Uses these members, each with its client URLs. Connections to others end when their requests are done. */
  use(members: readonly (readonly string[])[]): void {
    const wanted = new Map(members.map((urls) => [urls.join(","), urls]));
    const kept = this.#upstreams.filter(({ urls }) => wanted.delete(urls.join(",")));
    const gone = this.#upstreams.filter((upstream) => !kept.includes(upstream));
    this.#upstreams = [...kept, ...[...wanted.values()].map((urls) => this.#open(urls))];
    for (const upstream of gone) upstream.stop();
  }

  /** The member for a client's next request; undefined if none can serve. */
  upstreamFor(session: ClientSession): Upstream | undefined {
    const { upstream } = session;
    if (upstream?.health === "fit" && (upstream.impairment === 0 || session.isPinned || !this.hasBetterThan(upstream)))
      return upstream;
    const best = choose(this.#upstreams);
    if (best?.health === "learner" && (this.#options.usesLearners !== true || this.#isConnecting)) return undefined;
    session.upstream = best;
    return best;
  }

  /** The member to which a stream at `current` should return, so that a fleet spreads out again after failures. */
  findPreferred(current: Member): Upstream | undefined {
    const { returnMs, spillStreams } = upstreamLimits;
    // The choice ignores the streams, or else those that have spilled over would move back and forth.
    const preferred = choose(this.#upstreams, Number.POSITIVE_INFINITY);
    if (preferred === undefined || preferred === current) return undefined;
    return preferred.healthyMs >= returnMs && preferred.openStreams < spillStreams ? preferred : undefined;
  }

  /** A session for a request that only the leader accepts. Members that withhold their status give no hint. */
  leaderSession(): ClientSession {
    const leader = this.fit.find(({ state }) => state !== undefined && state.leader === state.memberId);
    return { upstream: leader, isPinned: true };
  }

  /** A session at each healthy member in turn. */
  nextSession(): ClientSession {
    const { fit } = this;
    return { upstream: fit[this.#turn++ % fit.length] };
  }

  /** Calls `onLink` once: with a connection as soon as there is one, or without. @returns a function to cancel */
  acquire(request: LinkRequest, onLink: (link: MemberLink | undefined) => void): () => void {
    const { session, lane, waitMs = upstreamLimits.memberWaitMs, failsFast = false } = request;
    let timer: Timer | undefined;
    const cancel = (): void => {
      timer?.cancel();
      this.#waiting.delete(retry);
    };
    const settle = (link: MemberLink | undefined): true => {
      cancel();
      onLink(link);
      return true;
    };
    const retry = (): boolean => {
      const upstream = this.upstreamFor(session);
      const link = upstream?.dialer.link(lane);
      const isHopeless = this.#isStopped || (failsFast && upstream === undefined && !this.#isConnecting);
      return (link !== undefined || isHopeless) && settle(link);
    };
    if (failsFast && this.upstreamFor(session) === undefined)
      for (const { dialer } of this.#upstreams) dialer.redialNow();
    if (retry()) return cancel;
    timer = this.clock.after(waitMs, () => settle(undefined));
    this.#waiting.add(retry);
    this.#retryLater();
    return cancel;
  }

  /** Moves a client off a member that has failed its request. @returns false if no other is at least as healthy */
  leave(session: ClientSession, upstream: Member): boolean {
    if (!this.hasBetterThan(upstream)) return false;
    if (session.upstream === upstream) session.upstream = choose(this.fit.filter((other) => other !== upstream));
    return true;
  }

  /** Whether a healthy member other than this one is available. Equally impaired members keep their clients. */
  hasBetterThan(upstream: Member): boolean {
    const isBetter = ({ impairment }: Upstream): boolean =>
      upstream.health !== "fit" || impairment === 0 || impairment < upstream.impairment;
    return this.fit.some((other) => other !== upstream && isBetter(other));
  }

  /** Lists the conditions that prevent this proxy from serving requests. */
  listConditions(): Finding[] {
    const states = this.#upstreams.map(({ health }) => health);
    if (states.includes("fit") || states.includes("behind")) return [];
    if (states.includes("leaderless")) return [createCondition("proxy-no-leader", "proxy")];
    return [createCondition("proxy-no-members", "proxy", { reason: this.#explainNoMembers() })];
  }

  #explainNoMembers(): "expired" | "rejected" | "unreachable" {
    const end = this.#options.certificateEnd?.();
    if (end !== undefined && end.getTime() < this.clock.wallMs()) return "expired";
    return this.#upstreams.some(({ failure }) => failure.startsWith(closedAfterHandshake)) ? "rejected" : "unreachable";
  }

  /** The error message for clients when no member is available. */
  formatNoMemberError(): string {
    const members = this.#upstreams.map(({ url, failure, health }) => `${url}: ${failure || health}`);
    return `etcdproxy: no member can be reached (${members.join("; ") || "none is known"})`;
  }

  stop(): void {
    this.#isStopped = true;
    this.#retryTimer?.cancel();
    this.#destroyAll("the proxy is shutting down");
    for (const retry of [...this.#waiting]) retry();
  }

  get #isConnecting(): boolean {
    return this.#upstreams.some(({ isConnecting }) => isConnecting);
  }

  #destroyAll(reason: string): void {
    const gone = this.#upstreams;
    this.#upstreams = [];
    for (const upstream of gone) upstream.destroy(reason);
  }

  #open(urls: readonly string[]): Upstream {
    const upstream: Upstream = new Upstream(urls, this.#options, {
      changed: () => this.#changed(),
      exchangeIndex: (index) => this.#exchangeIndex(index),
      findObjection: (result) => this.#options.findObjection?.(result, urls),
      compacted: () => {
        for (const listener of this.compactionListeners) listener();
      },
      hasBetter: () => this.hasBetterThan(upstream),
      keepsSharedCandidates: () => this.#upstreams.every((member) => member.keepsSharedCandidates),
      isPreferred: () => choose(this.#upstreams) === upstream,
      findHealthy: (limit) => this.#findHealthy(limit),
    });
    return upstream;
  }

  /** Probes all members until one makes progress. @throws {ClientError} at the limit */
  #findHealthy(checkLimit: CallLimit): Promise<MemberLink> {
    const limit = checkLimit.within();
    const { promise, resolve, reject } = Promise.withResolvers<MemberLink>();
    const search = async (): Promise<never> => {
      for (let round = 1; ; round++) {
        for (const upstream of this.#upstreams) void upstream.checkProgress().then((link) => link && resolve(link));
        await limit.pause(backoffMs(round, limit.deps.fraction()));
      }
    };
    search().catch(reject);
    return promise.finally(() => limit.end(closedError()));
  }

  /** Members are polled at about the same time, and may not have this round's highest index yet. */
  #exchangeIndex(index: number): number {
    const { latest, round, roundStartMs } = this.#indexes;
    const nowMs = this.clock.monotonicMs();
    if (nowMs - roundStartMs >= upstreamLimits.pollMs) {
      this.#indexes = { latest, round: latest, previous: round, roundStartMs: nowMs };
    }
    this.#indexes.latest = Math.max(latest, index);
    return this.#indexes.previous;
  }

  /** No event tells when a connection has room again. One that has refused a stream needs a response first. */
  #retryLater(): void {
    this.#retryTimer ??= this.clock.after(upstreamLimits.redialMs, () => {
      this.#retryTimer = undefined;
      for (const link of this.#upstreams.flatMap(({ dialer }) => dialer.links)) {
        if (!link.connection.hasRoom) void link.makesProgress();
      }
      this.#changed();
      if (this.#waiting.size > 0) this.#retryLater();
    });
  }

  #changed(): void {
    if (this.#isStopped) return;
    for (const upstream of this.#upstreams) upstream.compareWith(this.#upstreams);
    const states = this.#upstreams
      .map(({ health, impairment, state, failure }) => [
        health,
        impairment,
        state?.trustDigest,
        failure.startsWith(closedAfterHandshake),
      ])
      .join();
    if (states !== this.#states) {
      this.#states = states;
      this.#options.changed?.();
    }
    if (this.fit.length === 0) for (const { dialer } of this.#upstreams) dialer.redialSoon();
    for (const retry of [...this.#waiting]) if (this.#waiting.has(retry)) retry();
  }
}
