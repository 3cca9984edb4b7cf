import { type Clock, formatHexId, type Logger, type MonotonicMs } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { followLimits } from "../limits.ts";
import {
  encodeKnownCluster,
  type KnownCluster,
  knownFrom,
  type ListedCluster,
  unknownCluster,
} from "./known-cluster.ts";
import { findObjection, isRewound } from "./succession.ts";

export interface BindingDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  save(known: KnownCluster): Promise<void>;
}

/** What a member's report means for the proxy. */
type Verdict =
  | { readonly kind: "rejected"; readonly reason: string }
  /** The member may be used, but its member list may be outdated. */
  | { readonly kind: "accepted" }
  | { readonly kind: "adopted" }
  /** The cluster was restored or recovered, so its revisions do not continue those of the earlier members. */
  | { readonly kind: "replaced" };

/**
 * Tracks and persists which cluster the proxy belongs to. The proxy binds to the first cluster that responds, and
 * switches only to a restored version of that cluster.
 */
export class ClusterBinding {
  readonly #deps: BindingDeps;
  #known: KnownCluster;
  /** Present members that have sent a report. */
  #seen: readonly bigint[] = [];
  /** The URLs at which each voter last reported. A member may advertise other URLs that the proxy cannot reach. */
  readonly #reachedAt = new Map<bigint, readonly string[]>();
  #adopted: { readonly applied: number; readonly atMs: MonotonicMs } | undefined;
  #leaderlessSinceMs: MonotonicMs | undefined;
  #saved: string;
  #isSaving = false;
  #hasSaveFailed = false;

  constructor(deps: BindingDeps, known: KnownCluster | undefined) {
    this.#deps = deps;
    this.#known = known ?? unknownCluster;
    this.#saved = encodeKnownCluster(this.#known);
    this.#leaderlessSinceMs = deps.clock.monotonicMs();
  }

  get known(): KnownCluster {
    return this.#known;
  }

  /** Whether reports keep the member list current. */
  get isReported(): boolean {
    const adopted = this.#adopted;
    return adopted !== undefined && this.#deps.clock.monotonicMs() - adopted.atMs < followLimits.reportValidMs;
  }

  /** Whether any member in use has a leader. */
  setHasLeader(hasLeader: boolean): void {
    this.#leaderlessSinceMs = hasLeader ? undefined : (this.#leaderlessSinceMs ?? this.#deps.clock.monotonicMs());
  }

  /** Whether the proxy is bound to this cluster. An unbound proxy binds to the first nonzero ID. */
  accepts(clusterId: bigint): boolean {
    const own = this.#known.clusterId;
    if (own !== undefined || clusterId === 0n) return own === undefined || own === clusterId;
    this.#known = { ...this.#known, clusterId };
    this.#deps.logger.info("found the cluster", { "cluster-id": formatHexId(clusterId) });
    return true;
  }

  /**
   * Adopts a member list that did not come with a report. Returns false if the list is empty, belongs to another
   * cluster, or contains a removed member.
   */
  adoptList(cluster: ListedCluster): boolean {
    const { members, clusterId } = cluster;
    if (members.length === 0 || !this.accepts(clusterId)) return false;
    if (members.some(({ id }) => this.#known.removed.includes(id))) return false;
    this.#update(knownFrom(cluster, this.#known));
    return true;
  }

  /** @param urls - Where the proxy got the report. */
  judge(report: ClusterReport, urls: readonly string[]): Verdict {
    const isFirst = this.#known.clusterId === undefined;
    if (!this.accepts(report.clusterId)) {
      this.noteNeighbor(report, urls);
      const sinceMs = this.#leaderlessSinceMs;
      const leaderlessMs = sinceMs === undefined ? undefined : this.#deps.clock.monotonicMs() - sinceMs;
      const reason = findObjection(this.#known, report, { leaderlessMs, isAtMember: this.#isMemberAddress(urls) });
      return reason === undefined ? this.#replace(report) : { kind: "rejected", reason };
    }
    const { memberId, leader, applied, restoredAtMs } = report;
    const isSeen = this.#seen.includes(memberId);
    if (!isFirst && isRewound(this.#known, report, isSeen)) return this.#replace(report);
    // Members that a recovery has removed do not know it, and may have a quorum among themselves.
    if (this.#known.removed.includes(memberId)) return { kind: "rejected", reason: "it was removed from the cluster" };
    this.#reachedAt.set(memberId, urls);
    if (!isSeen) this.#seen = [...this.#seen.filter((id) => !report.removed.includes(id)), memberId];
    if (leader === 0n || (this.isReported && applied < this.#adopted!.applied)) {
      if (restoredAtMs > this.#known.restoredAtMs) this.#update({ ...this.#known, restoredAtMs });
      return { kind: "accepted" };
    }
    this.#adopt(report, this.#known);
    return { kind: "adopted" };
  }

  /** Records a restored copy that runs at another address while the cluster has a leader. */
  noteNeighbor(report: ClusterReport, urls: readonly string[]): void {
    const known = this.#known;
    const { clusterId, restoredAtMs } = report;
    if (this.#leaderlessSinceMs !== undefined || restoredAtMs === 0 || this.#isMemberAddress(urls)) return;
    if (clusterId === known.clusterId || known.copies.includes(clusterId)) return;
    this.#deps.logger.warn("a restored cluster runs beside this one, and will not be followed", {
      "cluster-id": formatHexId(clusterId),
    });
    this.#update({ ...known, copies: [...known.copies, clusterId].slice(-followLimits.copiesMax) });
  }

  #isMemberAddress(urls: readonly string[]): boolean {
    const own = [...this.#known.clientUrls, ...[...this.#reachedAt.values()].flat()];
    return urls.some((url) => own.includes(url));
  }

  #replace(report: ClusterReport): Verdict {
    this.#deps.logger.warn("following the restored or recovered cluster", {
      "previous-cluster-id": formatHexId(this.#known.clusterId!),
      "cluster-id": formatHexId(report.clusterId),
    });
    this.#seen = [report.memberId];
    this.#adopt(report, { ...this.#known, peerUrls: [] });
    return { kind: "replaced" };
  }

  #adopt(report: ClusterReport, before: KnownCluster): void {
    this.#adopted = { applied: report.applied, atMs: this.#deps.clock.monotonicMs() };
    this.#update(knownFrom(report, before));
  }

  #update(known: KnownCluster): void {
    const { clientUrls, peerUrls, clusterId = 0n } = known;
    if (`${clientUrls} ${peerUrls}` !== `${this.#known.clientUrls} ${this.#known.peerUrls}`) {
      const fields = { "cluster-id": formatHexId(clusterId), "client-urls": clientUrls, "peer-urls": peerUrls };
      this.#deps.logger.info("updated the member list", fields);
    }
    this.#known = known;
    for (const id of this.#reachedAt.keys()) if (!known.voters.includes(id)) this.#reachedAt.delete(id);
    void this.#save();
  }

  /** One write at a time, so that an older state never replaces a newer one. The next report repeats a failed one. */
  async #save(): Promise<void> {
    if (this.#isSaving) return;
    this.#isSaving = true;
    try {
      while (this.#saved !== encodeKnownCluster(this.#known)) {
        const known = this.#known;
        await this.#deps.save(known);
        [this.#saved, this.#hasSaveFailed] = [encodeKnownCluster(known), false];
      }
    } catch (error) {
      if (!this.#hasSaveFailed) this.#deps.logger.error("cannot save the list of members", { error: String(error) });
      this.#hasSaveFailed = true;
    }
    this.#isSaving = false;
  }
}
