import { type Clock, formatHexId, type Logger, type Timer } from "../../../platform/base/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { callMember } from "../upstream/own-call.ts";
import { type KnownCluster, knownFrom, type ListedCluster } from "./known-cluster.ts";
import type { MemberPool } from "./member-pool.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { MemberListRequest } = etcdserverpb;

/** The cluster's URLs according to the settings. */
export interface Seeds {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

interface FollowerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly via: string;
  /** @throws {Error} while DNS or the discovery service is unavailable */
  findSeeds(): Promise<Seeds>;
  /** Requests the member list from a peer URL. */
  queryPeer(url: string): Promise<ListedCluster>;
  save(known: KnownCluster): Promise<void>;
  readonly refreshIntervalMs: number;
}

/** Pause after a failed search, and the shortest one between two (etcd's v2 proxy: 1 s). */
const searchMs = 1_000;

/**
 * Keeps the pool in sync with the cluster's membership. The first response binds the proxy to that cluster permanently:
 * members of other clusters are never used, whatever settings, DNS or members report later.
 */
export class ClusterFollower {
  readonly #deps: FollowerDeps;
  readonly #pool: MemberPool;
  #known: KnownCluster;
  #seeds: Seeds = { peerUrls: [], clientUrls: [] };
  #timer: Timer | undefined;
  #dueMs = 0;
  #isSearching = false;
  #isStopped = false;
  #failure = "";

  constructor(deps: FollowerDeps, pool: MemberPool, known: KnownCluster | undefined) {
    this.#deps = deps;
    this.#pool = pool;
    this.#known = known ?? { clusterId: undefined, peerUrls: [], clientUrls: [] };
  }

  /** undefined until a member has reported it. */
  get clusterId(): bigint | undefined {
    return this.#known.clusterId;
  }

  start(): void {
    this.#pool.use(this.#known.clientUrls.map((url) => [url]));
    this.#later(0);
  }

  /** A member failed or came back: the list may have changed. */
  refreshSoon(): void {
    if (this.#isSearching) return;
    const isFirst = this.#known.peerUrls.length === 0 && this.#pool.fit.length > 0;
    this.#later(isFirst ? 0 : searchMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** False unless this is the cluster that the proxy is bound to. */
  accepts(clusterId: bigint): boolean {
    const own = this.#known.clusterId;
    if (own !== undefined || clusterId === 0n) return own === undefined || own === clusterId;
    this.#known = { ...this.#known, clusterId };
    this.#deps.logger.info("found the cluster", { "cluster-id": formatHexId(clusterId) });
    return true;
  }

  #later(delayMs: number): void {
    const { clock } = this.#deps;
    const dueMs = clock.monotonicMs() + delayMs;
    if (this.#isStopped || (this.#timer !== undefined && this.#dueMs <= dueMs)) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = clock.after(delayMs, () => {
      this.#timer = undefined;
      void this.#refresh();
    });
  }

  async #refresh(): Promise<void> {
    this.#isSearching = true;
    const cluster = (await this.#fetchMembers()) ?? (await this.#search());
    this.#isSearching = false;
    if (this.#isStopped) return;
    if (cluster !== undefined) await this.#adopt(cluster);
    const isFound = cluster !== undefined && this.#pool.fit.length > 0;
    this.#later(isFound ? Math.max(this.#deps.refreshIntervalMs, searchMs) : searchMs);
  }

  /** Fetches the member list from a member that has a leader. */
  async #fetchMembers(): Promise<ListedCluster | undefined> {
    for (const upstream of this.#pool.fit) {
      const connection = upstream.connection();
      if (connection === undefined) continue;
      const callOptions = { ...this.#deps, authority: new URL(upstream.url).host };
      try {
        const response = await callMember(connection, {
          ...callOptions,
          method: MemberList,
          request: MemberListRequest.create(),
        });
        const clusterId = response.header?.clusterId ?? 0n;
        if (response.members.length > 0 && this.accepts(clusterId)) {
          return { clusterId, members: response.members };
        }
      } catch (error) {
        this.#logFailure(upstream.url, error);
      }
    }
    return undefined;
  }

  /** Queries every peer URL seen so far. Used when no known member is available. */
  async #search(): Promise<ListedCluster | undefined> {
    try {
      this.#seeds = await this.#deps.findSeeds();
    } catch (error) {
      this.#logFailure("the settings", error);
    }
    const urls = new Set([...this.#known.peerUrls, ...this.#seeds.peerUrls]);
    const responses = await Promise.allSettled([...urls].map((url) => this.#deps.queryPeer(url)));
    for (const response of responses) {
      if (response.status === "rejected") this.#logFailure("the peer URLs", response.reason);
      else if (response.value.members.length > 0 && this.accepts(response.value.clusterId)) {
        return response.value;
      }
    }
    this.#useEverything([]);
    return undefined;
  }

  async #adopt(cluster: ListedCluster): Promise<void> {
    const members = cluster.members
      .filter(({ clientUrls, isLearner }) => clientUrls.length > 0 && !isLearner)
      .map(({ clientUrls }) => clientUrls);
    // Members may advertise addresses that only they can reach.
    if (this.#pool.upstreams.some(({ isConnected }) => isConnected)) this.#pool.use(members);
    else this.#useEverything(members);
    const known = knownFrom(cluster);
    if (isSame(known, this.#known)) return;
    this.#known = known;
    this.#deps.logger.info("updated the member list", {
      "cluster-id": formatHexId(cluster.clusterId),
      "client-urls": known.clientUrls,
      "peer-urls": known.peerUrls,
    });
    await this.#save(known);
  }

  async #save(known: KnownCluster): Promise<void> {
    try {
      await this.#deps.save(known);
    } catch (error) {
      this.#deps.logger.error("cannot save the list of members", { error: String(error) });
    }
  }

  #useEverything(members: readonly (readonly string[])[]): void {
    const listed = new Set(members.flat());
    const others = new Set([...this.#known.clientUrls, ...this.#seeds.clientUrls]);
    const singles = [...others].filter((url) => !listed.has(url)).map((url) => [url]);
    this.#pool.use([...members, ...singles]);
  }

  /** Logs a repeated failure only once. */
  #logFailure(where: string, error: unknown): void {
    const text = error instanceof Error ? error.message : String(error);
    if (text === this.#failure) return;
    this.#failure = text;
    this.#deps.logger.warn("cannot fetch the member list", { from: where, error: text });
  }
}

function isSame(one: KnownCluster, other: KnownCluster): boolean {
  return (
    one.clusterId === other.clusterId &&
    one.peerUrls.join() === other.peerUrls.join() &&
    one.clientUrls.join() === other.clientUrls.join()
  );
}
