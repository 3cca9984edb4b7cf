import type { DataCondition, MonotonicMs } from "../../../platform/base/index.ts";
import {
  type Downgrade,
  findLineage,
  hasReachedTarget,
  type Lineage,
  lineageKey,
  toStorageVersion,
} from "../../../store/membership/index.ts";
import type { DiskState } from "../health/disk-state.ts";
import type { Liveness } from "../health/liveness.ts";
import type { Leadership } from "../leadership/leadership.ts";
import type { Cluster, ClusterMember } from "../membership/cluster.ts";
import type { Peers } from "../peers/peers.ts";
import { intact, type Repair } from "../repair/repair.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface KnownPeer extends ClusterMember {
  readonly isReachable: boolean;
  /** The member is listed only because the log is being replayed. */
  readonly isFormer: boolean;
  /** Why the member is unreachable, if that is known. */
  readonly failure: string | undefined;
}

interface MemberStatusDeps {
  readonly ownId: bigint;
  /** The version of etcd that the appliance implements, such as `3.7.5`. */
  readonly ownVersion: string;
  readonly cluster: Cluster;
  readonly state: Pick<LiveState, "auth" | "backend" | "store">;
  readonly peers: Pick<Peers, "activeSinceMs" | "findFailure">;
  readonly leadership: Pick<Leadership, "slowness">;
  readonly disk: Pick<DiskState, "fault">;
  readonly liveness: Liveness;
  readonly repair: Pick<Repair, "condition"> | undefined;
}

/** What a member knows about its cluster and its own health. It asks no other member, so it works without a quorum. */
export class MemberStatus {
  readonly #deps: MemberStatusDeps;

  constructor(deps: MemberStatusDeps) {
    this.#deps = deps;
  }

  get compactRevision(): number {
    return this.#deps.state.store.compactRevision;
  }

  get isLearner(): boolean {
    return this.#deps.cluster.isLearner(this.#deps.ownId);
  }

  /** All members and their reachability. This member is included, but has no connection to itself. */
  get peers(): readonly KnownPeer[] {
    const { cluster, peers } = this.#deps;
    return cluster.members().map((member) => ({
      ...member,
      isFormer: !cluster.latestMembers().some(({ id }) => id === member.id),
      isReachable: peers.activeSinceMs(member.id) !== undefined,
      failure: peers.findFailure(member.id),
    }));
  }

  /** The members' names by their IDs in hex. A peer URL stands in until the entry with the name has been applied. */
  get names(): ReadonlyMap<string, string> {
    const { cluster } = this.#deps;
    const known = [...cluster.latestMembers(), ...cluster.members().filter(({ name }) => name !== "")];
    return new Map(known.map(({ id, name, peerUrls }) => [id.toString(16), name || (peerUrls[0] ?? "")]));
  }

  async lineage(): Promise<Lineage> {
    const { cluster, state } = this.#deps;
    const stored = await state.backend.get("meta", lineageKey);
    return findLineage(stored, [...cluster.members().map(({ id }) => id), ...cluster.removedIds()]);
  }

  /** The cluster version, or `not_decided` until the members have set it. */
  get clusterVersion(): string {
    return this.#deps.cluster.version ?? "not_decided";
  }

  /** The storage version reported by members from 3.6 on; undefined before the cluster has a version. */
  get storageVersion(): string | undefined {
    return toStorageVersion(this.#deps.cluster.version);
  }

  /**
   * The version reported to other members: 3.7.5, but the cluster's own version after a downgrade. Upstream leaders
   * consider a downgrade complete when all members report the target.
   */
  get apparentVersion(): string {
    const { cluster, ownVersion } = this.#deps;
    return hasReachedTarget(cluster.versions) ? cluster.versions.downgrade.targetVersion : ownVersion;
  }

  get isAuthEnabled(): boolean {
    return this.#deps.state.auth.isEnabled;
  }

  /** Whether authentication is enabled, and no user with the role root has a password. */
  get lacksAdminPassword(): boolean {
    const { auth } = this.#deps.state;
    const mayLogIn = (name: string): boolean => auth.isRoot(name) && !auth.hasNoPassword(name);
    return auth.isEnabled && !mayLogIn("root") && !auth.userNames().some(mayLogIn);
  }

  get downgrade(): Downgrade {
    return this.#deps.cluster.versions.downgrade;
  }

  get dataCondition(): DataCondition {
    return this.#deps.repair?.condition ?? { ...intact, repairs: [] };
  }

  /** Why writes cannot be persisted right now; undefined if they can. */
  get diskFault(): string | undefined {
    return this.#deps.disk.fault;
  }

  /** Both the apply loop and the disk make progress: the watchdog checks this every few seconds. */
  get isAlive(): boolean {
    return this.#deps.liveness.isAlive();
  }

  /** When the WAL write in progress began; undefined if there is none. */
  get writingSinceMs(): MonotonicMs | undefined {
    return this.#deps.liveness.writingSinceMs;
  }

  /** Why this member's disk or event loop is too slow for a leader, or undefined if both are fast enough. */
  get slowness(): string | undefined {
    return this.#deps.leadership.slowness;
  }
}
