import { createCondition, type Finding } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { choose } from "../upstream/classify-health.ts";
import { Upstream, type UpstreamDeps } from "../upstream/upstream.ts";

/**
 * Which member serves a client's connection. It stays the same as long as that member can serve, as if the client were
 * connected to it.
 */
export interface ClientSession {
  upstream: Upstream | undefined;
  /** See `InterruptedWatches`. */
  interrupted?: { readonly count: number; readonly history: History } | undefined;
}

/** The revisions between two restores or recoveries, compared by identity. */
export interface History {
  /** The cluster's revision when the proxy found it. */
  readonly revision: number;
}

interface PoolOptions extends UpstreamDeps {
  /** Returns false if the ID belongs to another cluster. */
  isOfCluster(clusterId: bigint): boolean;
  /** @returns why the member must not be used; undefined if it may */
  reported(report: ClusterReport, urls: readonly string[]): string | undefined;
  /** Whether a member at these URLs may be used although it does not name its cluster. */
  mayWithhold(urls: readonly string[]): boolean;
  /** Called when a member becomes available or unavailable. */
  changed(): void;
}

/** The members, with their connections and health probes. */
export class MemberPool {
  readonly #options: PoolOptions;
  #upstreams: readonly Upstream[] = [];
  readonly #waiting = new Set<() => void>();
  #roundRobin = 0;
  /** The highest log index reported, and the one before the current round of probes. */
  #reachedIndex = 0;
  #roundStartMs = 0;
  #roundIndex = 0;
  #nextRoundIndex = 0;
  #states = "";
  #history: History = { revision: 0 };

  constructor(options: PoolOptions) {
    this.#options = options;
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

  /**
   * Starts a new history after a restore or recovery. All member connections and their requests are dropped, because
   * the new log and revisions do not continue the old ones.
   */
  startHistory(history: History): void {
    const gone = this.#upstreams;
    this.#history = history;
    this.#upstreams = [];
    this.#reachedIndex = this.#roundIndex = this.#nextRoundIndex = 0;
    for (const upstream of gone) upstream.destroy("the cluster was restored or recovered");
    this.#changed();
  }

  /**
   * Uses these members, each with its client URLs, from now on. Connections to others end when their requests are done.
   */
  use(members: readonly (readonly string[])[]): void {
    const wanted = new Map(members.map((urls) => [urls.join(","), urls]));
    const kept = this.#upstreams.filter(({ urls }) => wanted.delete(urls.join(",")));
    const gone = this.#upstreams.filter((upstream) => !kept.includes(upstream));
    const come = [...wanted.values()].map((urls) => this.#open(urls));
    this.#upstreams = [...kept, ...come];
    for (const upstream of gone) upstream.stop();
  }

  /** The member for a client's next request; undefined if none can serve. */
  upstreamFor(session: ClientSession): Upstream | undefined {
    const { upstream } = session;
    if (upstream?.health === "fit" && (upstream.impairment === 0 || !this.hasBetterThan(upstream))) return upstream;
    session.upstream = choose(this.#upstreams, this.#roundRobin++);
    return session.upstream;
  }

  /** Whether a healthy member other than this one is available. Equally impaired members keep their clients. */
  hasBetterThan(upstream: Upstream): boolean {
    const isBetter = ({ impairment }: Upstream): boolean =>
      upstream.health !== "fit" || impairment === 0 || impairment < upstream.impairment;
    return this.#upstreams.some((other) => other !== upstream && other.health === "fit" && isBetter(other));
  }

  /** Lists the conditions that prevent this proxy from serving requests. */
  listConditions(): Finding[] {
    const states = this.#upstreams.map(({ health }) => health);
    if (states.includes("fit") || states.includes("behind")) return [];
    return [createCondition(states.includes("leaderless") ? "proxy-no-leader" : "proxy-no-members", "proxy")];
  }

  /** Calls `tryAgain` once when there may be a member. @returns a function to stop waiting */
  wait(tryAgain: () => void): () => void {
    this.#waiting.add(tryAgain);
    for (const upstream of this.#upstreams) upstream.redialSoon();
    return () => this.#waiting.delete(tryAgain);
  }

  stop(): void {
    for (const upstream of this.#upstreams) upstream.destroy();
  }

  #open(urls: readonly string[]): Upstream {
    return new Upstream(urls, this.#options, {
      changed: () => this.#changed(),
      expectedIndex: () => this.#expectedIndex(),
      reached: (index) => {
        this.#reachedIndex = Math.max(this.#reachedIndex, index);
      },
      reported: (report) => this.#options.reported(report, urls),
      isOfCluster: (clusterId) => this.#options.isOfCluster(clusterId),
      mayWithhold: () => this.#options.mayWithhold(urls),
    });
  }

  /**
   * Uses an index from an earlier round: members are probed at about the same time, and may not have this round's
   * highest yet.
   */
  #expectedIndex(): number {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#roundStartMs >= roundMs) {
      this.#roundStartMs = nowMs;
      this.#roundIndex = this.#nextRoundIndex;
      this.#nextRoundIndex = this.#reachedIndex;
    }
    return this.#roundIndex;
  }

  #changed(): void {
    const states = this.#upstreams.map(({ health, impairment }) => health + impairment).join();
    if (states !== this.#states) {
      this.#states = states;
      this.#options.changed();
    }
    if (!this.#upstreams.some(({ isConnected }) => isConnected)) {
      for (const upstream of this.#upstreams) upstream.redialSoon();
    } else if (this.#upstreams.some(({ health }) => health !== "unfit")) {
      const waiting = [...this.#waiting];
      this.#waiting.clear();
      for (const tryAgain of waiting) tryAgain();
    }
  }
}

/** The minimum length of a round of probes. It equals the interval between two probes of one member. */
const roundMs = 1_000;
