import { backoffMs, type CallLimit, type ConnectionUse, closedError } from "../../../client/policy/index.ts";
import {
  type Clock,
  createCondition,
  type Finding,
  type Logger,
  type MonotonicMs,
  type Timer,
} from "../../../platform/base/index.ts";
import { memberLimits } from "../limits.ts";
import { choose } from "./classify-health.ts";
import type { Member, MemberDeps } from "./member.ts";
import { closedAfterHandshake } from "./member-dialer.ts";
import type { Lane, MemberLink } from "./member-link.ts";
import { MemberTracker } from "./member-tracker.ts";
import type { ProbeResult } from "./probe.ts";

/** Which member serves a client. It stays the same while it can serve, as if the client were connected to it. */
export interface ClientSession {
  member: MemberTracker | undefined;
  /** The highest revision in a gRPC response to the client. Its reads and new watches must not go back from it. */
  revision: number;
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

interface PoolOptions extends MemberDeps {
  /** @returns why the member at these URLs must not be used; undefined if it may */
  findObjection?(result: ProbeResult, urls: readonly string[]): string | undefined;
  /** Called when the state of a member has changed. */
  changed?(): void;
  /** When the certificate that is presented to members expires. */
  certificateEnd?(): Date | undefined;
  /** Whether a learner gets the requests if there is no other member. */
  readonly usesLearners?: boolean;
}

export interface MethodNeeds {
  readonly use: Pick<ConnectionUse, "kind">;
  /**
   * Whether it waits for a member that is behind its client. A read may be serializable, so it must. A watch stream is
   * also correct without, and should open during an election.
   */
  readonly catchUp: "always" | "if healthy" | undefined;
}

interface LinkRequest {
  readonly session: ClientSession;
  readonly lane: Lane;
  /** Without this, it is a short call that any member may serve. */
  readonly method?: MethodNeeds;
  /** @default memberLimits.memberWaitMs */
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
  #members: readonly MemberTracker[] = [];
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

  get members(): readonly MemberTracker[] {
    return this.#members;
  }

  /** The members that are healthy enough to serve any request. */
  get fit(): readonly MemberTracker[] {
    return this.#members.filter(({ health }) => health === "fit");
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
    const kept = this.#members.filter(({ urls }) => wanted.delete(urls.join(",")));
    const gone = this.#members.filter((member) => !kept.includes(member));
    this.#members = [...kept, ...[...wanted.values()].map((urls) => this.#open(urls))];
    for (const member of gone) member.stop();
  }

  /** The member for a client's next request; undefined if none can serve. */
  chooseMember(session: ClientSession): MemberTracker | undefined {
    const { member } = session;
    if (member?.health === "fit" && (member.impairment === 0 || session.isPinned || !this.hasBetterThan(member)))
      return member;
    const best = choose(this.#members);
    if (best?.health === "learner" && (this.#options.usesLearners !== true || this.#isConnecting)) return undefined;
    // During an election no member is better, and the client's watches stay where they are.
    if (best?.health !== "leaderless" || member?.health !== "leaderless") session.member = best;
    return session.member;
  }

  /** A session for a request that only the leader accepts. Members that withhold their status give no hint. */
  leaderSession(): ClientSession {
    const leader = this.fit.find(({ state }) => state !== undefined && state.leader === state.memberId);
    return { member: leader, revision: 0, isPinned: true };
  }

  /** A session at each healthy member in turn. */
  nextSession(): ClientSession {
    const { fit } = this;
    return { member: fit[this.#turn++ % fit.length], revision: 0 };
  }

  /**
   * Calls `onLink` once: with a connection as soon as there is one, or without. In that case, `limit` is the error
   * message if the member's limit on streams is the cause.
   * @returns a function to cancel
   */
  acquire(request: LinkRequest, onLink: (link: MemberLink | undefined, limit?: string) => void): () => void {
    const { session, lane, method, waitMs = memberLimits.memberWaitMs, failsFast = false } = request;
    const isStream = method?.use.kind === "stream";
    const seen = { revision: session.revision, atMs: this.clock.monotonicMs() };
    let timer: Timer | undefined;
    const cancel = (): void => {
      timer?.cancel();
      this.#waiting.delete(retry);
    };
    const settle = (link: MemberLink | undefined): true => {
      cancel();
      onLink(link, link === undefined ? session.member?.dialer.formatLimit(isStream ? "streams" : lane) : undefined);
      return true;
    };
    const retry = (): boolean => {
      const member = this.chooseMember(session);
      const dialer = member !== undefined && this.#hasCaughtUp(member, request, seen) ? member.dialer : undefined;
      const link = isStream ? dialer?.linkForStream(lane) : dialer?.link(lane);
      const isHopeless = this.#isStopped || (failsFast && member === undefined && !this.#isConnecting);
      return (link !== undefined || isHopeless) && settle(link);
    };
    if (failsFast && this.chooseMember(session) === undefined)
      for (const { dialer } of this.#members) dialer.redialNow();
    if (retry()) return cancel;
    timer = this.clock.after(waitMs, () => settle(undefined));
    this.#waiting.add(retry);
    this.#retryLater();
    return cancel;
  }

  /** Moves a client off a member that has failed its request. @returns false if no other is at least as healthy */
  leave(session: ClientSession, member: Member): boolean {
    if (!this.hasBetterThan(member)) return false;
    if (session.member === member) session.member = choose(this.fit.filter((other) => other !== member));
    return true;
  }

  /** Whether a healthy member other than this one is available. Equally impaired members keep their clients. */
  hasBetterThan(member: Member): boolean {
    const isBetter = ({ impairment }: MemberTracker): boolean =>
      member.health !== "fit" || impairment === 0 || impairment < member.impairment;
    return this.fit.some((other) => other !== member && isBetter(other));
  }

  /** Lists the conditions that prevent this proxy from serving requests. */
  listConditions(): Finding[] {
    const states = this.#members.map(({ health }) => health);
    if (states.includes("fit") || states.includes("behind")) return [];
    if (states.includes("leaderless")) return [createCondition("proxy-no-leader", "proxy")];
    return [createCondition("proxy-no-members", "proxy", { reason: this.#explainNoMembers() })];
  }

  #explainNoMembers(): "expired" | "rejected" | "unreachable" {
    const end = this.#options.certificateEnd?.();
    if (end !== undefined && end.getTime() < this.clock.wallMs()) return "expired";
    return this.#members.some(({ failure }) => failure.startsWith(closedAfterHandshake)) ? "rejected" : "unreachable";
  }

  /** The error message for clients when no member is available. */
  formatNoMemberError(): string {
    const members = this.#members.map(({ url, failure, health }) => `${url}: ${failure || health}`);
    return `etcdproxy: no member can be reached (${members.join("; ") || "none is known"})`;
  }

  stop(): void {
    this.#isStopped = true;
    this.#retryTimer?.cancel();
    this.#destroyAll("the proxy is shutting down");
    for (const retry of [...this.#waiting]) retry();
  }

  get #isConnecting(): boolean {
    return this.#members.some(({ isConnecting }) => isConnecting);
  }

  /** Whether a member has the revision that the client had seen when it made its request. */
  #hasCaughtUp(
    member: MemberTracker,
    { session, method }: LinkRequest,
    seen: { readonly revision: number; readonly atMs: MonotonicMs },
  ): boolean {
    if (member.revision >= seen.revision || method?.catchUp === undefined) return true;
    if (method.catchUp === "if healthy" && member.health !== "fit") return true;
    if (!member.checkCurrent(seen.atMs)) return false;
    // The cluster has gone back, or the member withholds its revision.
    if (session.revision === seen.revision) session.revision = member.revision;
    return true;
  }

  #destroyAll(reason: string): void {
    const gone = this.#members;
    this.#members = [];
    for (const member of gone) member.destroy(reason);
  }

  #open(urls: readonly string[]): MemberTracker {
    const member: MemberTracker = new MemberTracker(urls, this.#options, {
      changed: () => this.#changed(),
      exchangeIndex: (index) => this.#exchangeIndex(index),
      findObjection: (result) => this.#options.findObjection?.(result, urls),
      compacted: () => {
        for (const listener of this.compactionListeners) listener();
      },
      hasBetter: () => this.hasBetterThan(member),
      keepsSharedCandidates: () => this.#members.every((member) => member.keepsSharedCandidates),
      isPreferred: () => choose(this.#members) === member,
      findHealthy: (limit) => this.#findHealthy(limit),
    });
    return member;
  }

  /** Probes all members until one makes progress. @throws {ClientError} at the limit */
  #findHealthy(checkLimit: CallLimit): Promise<MemberLink> {
    const limit = checkLimit.within();
    const { promise, resolve, reject } = Promise.withResolvers<MemberLink>();
    const search = async (): Promise<never> => {
      for (let round = 1; ; round++) {
        for (const member of this.#members) void member.checkProgress().then((link) => link && resolve(link));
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
    if (nowMs - roundStartMs >= memberLimits.pollMs) {
      this.#indexes = { latest, round: latest, previous: round, roundStartMs: nowMs };
    }
    this.#indexes.latest = Math.max(latest, index);
    return this.#indexes.previous;
  }

  /** No event tells when a connection has room again. One that has refused a stream needs a response first. */
  #retryLater(): void {
    this.#retryTimer ??= this.clock.after(memberLimits.redialMs, () => {
      this.#retryTimer = undefined;
      for (const link of this.#members.flatMap(({ dialer }) => dialer.links)) {
        if (!link.connection.hasRoom) void link.makesProgress();
      }
      this.#changed();
      if (this.#waiting.size > 0) this.#retryLater();
    });
  }

  #changed(): void {
    if (this.#isStopped) return;
    for (const member of this.#members) member.compareWith(this.#members);
    const states = this.#members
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
    if (this.fit.length === 0) for (const { dialer } of this.#members) dialer.redialSoon();
    for (const retry of [...this.#waiting]) if (this.#waiting.has(retry)) retry();
  }
}
