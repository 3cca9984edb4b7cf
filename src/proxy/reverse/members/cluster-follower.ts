import { includesUrl } from "../../../platform/address/index.ts";
import { errorMessage, type Logger, type Timer, withTls } from "../../../platform/base/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { type MemberDeps, MemberPool, memberLimits, type ProbeResult, probeCall } from "../../core/index.ts";
import { followLimits } from "../limits.ts";
import { type BindingDeps, ClusterBinding } from "./cluster-binding.ts";
import type { KnownCluster, ListedCluster } from "./known-cluster.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { MemberListRequest } = etcdserverpb;

/** The cluster's URLs according to the settings. */
export interface Seeds {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

interface FollowerDeps extends BindingDeps, MemberDeps {
  /** @throws {Error} while DNS or the discovery service is unavailable */
  findSeeds(): Promise<Seeds>;
  /** Requests the member list from a peer URL. */
  queryPeer(url: string): Promise<ListedCluster>;
  readonly endpoints: readonly string[];
  readonly refreshIntervalMs: number;
  /** Called when `isMisdirected` may have changed. */
  onEndpointJudged?(): void;
}

const { searchMs, searchMsMax } = followLimits;

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Keeps the pool in sync with the cluster's membership: by the members' reports, or else by MemberList and the peer
 * URLs.
 */
export class ClusterFollower {
  readonly #deps: FollowerDeps;
  readonly #pool: MemberPool;
  readonly #binding: ClusterBinding;
  #members: readonly (readonly string[])[] = [];
  /** Client URLs of another cluster that responds at a known peer URL. */
  #candidates: readonly string[] = [];
  #seeds: Seeds = { peerUrls: [], clientUrls: [] };
  /** Seeds that are other names of members. They need no visit until the members change. */
  readonly #aliases = new Set<string>();
  /** The cluster ID that each of `endpoints` has last reported. */
  readonly #clusterAt = new Map<string, bigint>();
  #timer: Timer | undefined;
  #dueMs = 0;
  #isSearching = false;
  #isStopped = false;
  #failure = "";
  #failedSearches = 0;

  constructor(deps: FollowerDeps, pool: MemberPool, known: KnownCluster | undefined) {
    this.#deps = deps;
    this.#pool = pool;
    this.#binding = new ClusterBinding(deps, known);
  }

  /** The pool may also have other URLs of the same members, so it counts only until they are listed. */
  get memberCount(): number {
    return this.#members.length || this.#pool.members.length;
  }

  start(): void {
    this.#pool.use(this.#preferTls(this.#binding.known.clientUrls).map((url) => [url]));
    this.#later(0);
  }

  /** Schedules a refresh after a member has failed or recovered, because the member list may have changed. */
  refreshSoon(): void {
    this.#binding.setHasLeader(this.#pool.members.some(({ health }) => health === "fit" || health === "behind"));
    if (this.#isSearching) return;
    const isFirst = this.#binding.known.clientUrls.length === 0 && this.#pool.fit.length > 0;
    this.#later(isFirst ? 0 : searchMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Whether the endpoints of the settings that have responded all belong to another cluster. */
  get isMisdirected(): boolean {
    const { clusterId } = this.#binding.known;
    return clusterId !== undefined && this.#clusterAt.size > 0 && ![...this.#clusterAt.values()].includes(clusterId);
  }

  #noteCluster({ state }: ProbeResult, urls: readonly string[]): void {
    const { endpoints, onEndpointJudged } = this.#deps;
    for (const url of urls) {
      if (!state?.clusterId || !endpoints.includes(url) || this.#clusterAt.get(url) === state.clusterId) continue;
      this.#clusterAt.set(url, state.clusterId);
      onEndpointJudged?.();
    }
  }

  /** @returns why the member must not be used; undefined if it may */
  findObjection(result: ProbeResult, urls: readonly string[]): string | undefined {
    this.#noteCluster(result, urls);
    if (result.kind !== "report") {
      // A member may withhold its cluster ID, unless another cluster has listed its URL.
      const isOwn =
        result.kind === "status"
          ? this.#binding.accepts(result.state.clusterId)
          : !urls.some((url) => this.#candidates.includes(url));
      return isOwn ? undefined : "it belongs to another cluster";
    }
    if (this.#isStopped) return undefined;
    const report = result.state;
    const verdict = this.#binding.judge(report, urls);
    if (verdict.kind === "rejected") return verdict.reason;
    if (verdict.kind === "replaced") {
      this.#clusterAt.clear();
      this.#pool.startHistory({ revision: report.revision });
    }
    if (verdict.kind !== "accepted") this.#useMembers(report);
    return undefined;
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
    const isReported = this.#binding.isReported && this.#pool.fit.length > 0;
    const isListed = isReported || (await this.#fetchMembers()) || (await this.#search());
    this.#isSearching = false;
    if (this.#isStopped) return;
    const isFound = isListed && this.#pool.fit.length > 0;
    if (isReported) this.#useListed();
    if (isFound) this.#visitOtherSeeds();
    this.#failedSearches = isFound ? 0 : this.#failedSearches + 1;
    const backoffMs =
      Math.min(searchMs * 2 ** (this.#failedSearches - 1), searchMsMax) * (1 - this.#deps.fraction() / 2);
    this.#later(Math.max(isFound ? this.#deps.refreshIntervalMs : backoffMs, searchMs));
  }

  /** Fetches the member list from a member that has a leader. */
  async #fetchMembers(): Promise<boolean> {
    for (const member of this.#pool.fit) {
      const [link] = member.dialer.links;
      if (link === undefined) continue;
      try {
        const { header, members } = await probeCall(link, MemberList, MemberListRequest.create());
        if (this.#adopt({ clusterId: header?.clusterId ?? 0n, members })) return true;
      } catch (error) {
        this.#logFailure(member.url, error);
      }
    }
    return false;
  }

  /** Queries every peer URL seen so far. Used when no known member is available. */
  async #search(): Promise<boolean> {
    try {
      this.#seeds = await this.#deps.findSeeds();
    } catch (error) {
      this.#logFailure("the settings", error);
    }
    // Peer ports may be behind a firewall, so the client URLs are tried without waiting for the peer queries.
    this.#useEverything();
    const urls = new Set([...this.#binding.known.peerUrls, ...this.#seeds.peerUrls]);
    const responses = await Promise.allSettled([...urls].map((url) => this.#deps.queryPeer(url)));
    for (const response of responses) {
      if (response.status === "rejected") this.#logFailure("the peer URLs", response.reason);
      else if (this.#adopt(response.value)) return true;
      else if (!this.#binding.accepts(response.value.clusterId)) this.#useCandidates(response.value);
    }
    return false;
  }

  #adopt(cluster: ListedCluster): boolean {
    if (this.#isStopped || !this.#binding.adoptList(cluster)) return false;
    this.#useMembers(cluster);
    return true;
  }

  #useMembers({ members }: ListedCluster): void {
    const before = this.#members.join();
    this.#members = members
      .filter(({ clientUrls, isLearner }) => clientUrls.length > 0 && !isLearner)
      .map(({ clientUrls }) => this.#preferTls(clientUrls));
    if (this.#members.join() !== before) this.#aliases.clear();
    this.#useListed();
  }

  /** During a move to TLS, members advertise plain URLs of ports that the settings name only with TLS. */
  #preferTls(urls: readonly string[]): string[] {
    const { endpoints } = this.#deps;
    const hasMoved = (url: string): boolean => includesUrl(endpoints, withTls(url)) && !includesUrl(endpoints, url);
    return [...new Set(urls.map((url) => (hasMoved(url) ? withTls(url) : url)))];
  }

  #useListed(): void {
    const listed = new Set(this.#members.map((urls) => urls.join()));
    // Members may advertise addresses that the proxy cannot reach, so other URLs stay until a listed one works.
    if (this.#pool.fit.some(({ urls }) => listed.has(urls.join()))) {
      this.#candidates = [];
      this.#pool.use(this.#members);
    } else this.#useEverything();
  }

  /** Probes the members of another cluster found at a peer URL. Their reports show whether it is a restored one. */
  #useCandidates({ members }: ListedCluster): void {
    this.#candidates = members.flatMap(({ clientUrls }) => clientUrls);
    this.#useEverything();
  }

  #useEverything(): void {
    if (this.#isStopped) return;
    const listed = new Set(this.#members.flat());
    const others = this.#preferTls([...this.#binding.known.clientUrls, ...this.#seeds.clientUrls, ...this.#candidates]);
    const singles = others.filter((url) => !listed.has(url)).map((url) => [url]);
    this.#pool.use([...this.#members, ...singles]);
  }

  /** Looks for copies of the cluster at the addresses in the settings that are not those of members. */
  #visitOtherSeeds(): void {
    const used = new Set(this.#pool.members.flatMap(({ urls }) => urls));
    const others = this.#seeds.clientUrls.filter((seed) => !used.has(seed) && !this.#aliases.has(seed));
    for (const url of others) {
      const visit: MemberPool = new MemberPool({
        ...this.#deps,
        logger: silent,
        changed: () => visit.stop(),
        findObjection: (result) => {
          const { kind, state } = result;
          this.#noteCluster(result, [url]);
          if (state?.clusterId === this.#binding.known.clusterId) this.#aliases.add(url);
          else if (kind === "report") this.#binding.noteNeighbor(state, [url]);
          return undefined;
        },
      });
      visit.use([[url]]);
      this.#deps.clock.after(memberLimits.responseMs, () => visit.stop());
    }
  }

  /** Logs a repeated failure only once. */
  #logFailure(where: string, error: unknown): void {
    const text = errorMessage(error);
    if (text === this.#failure) return;
    this.#failure = text;
    this.#deps.logger.warn("cannot fetch the member list", { from: where, error: text });
  }
}
