import { formatHexId, type Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import {
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
  type Entry,
  EntryType,
  noMember,
} from "../../../raft/index.ts";
import { isKnownToAll, type V2Form } from "../../../store/apply/index.ts";
import {
  type ClusterChange,
  type ClusterMember,
  checkOwnVersion,
  type DowngradeView,
  decodeClusterRequest,
  decodeConfChange,
  decodeV2Request,
  encodeV2Cluster,
  encodeV2State,
  formatMinorVersion,
  isNewer,
  type MembershipStore,
  type PublishedChange,
} from "../../../store/membership/index.ts";
import { type etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import { applyChanges } from "./known-members.ts";
import { wasMade } from "./replayed-change.ts";

export type { ClusterMember };

/** How a change is encoded in the log. "new": in the fields of InternalRaftRequest that 3.5 introduced. */
export type ChangeForm = V2Form | "new";

type PublicationListener = (change: PublishedChange, form: ChangeForm) => void;

/** The part of the cluster's state that has changed. "replaced" means that a snapshot has replaced all of it. */
export type ClusterEvent = "version" | "publication" | "downgrade" | "replaced";

interface ClusterDeps {
  readonly membership: MembershipStore;
  readonly identity: MemberIdentity;
  /** The members as known before the log is read. */
  readonly expected: readonly ClusterMember[];
  /** The version of etcd that the appliance implements, such as `3.7.4`. */
  readonly ownVersion: string;
  readonly logger: Logger;
  readonly metrics: Pick<EtcdMetrics, "etcd_cluster_version">;
}

/** The replicated membership, as changed by the log. */
export class Cluster {
  #deps: ClusterDeps;
  /** The members after the last committed change in the local log, until that change is applied. */
  #logged: { readonly members: readonly ClusterMember[]; readonly index: number } | undefined;
  #onVersionLowered: () => void = () => undefined;
  #onStated: PublicationListener = () => undefined;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();

  constructor(deps: ClusterDeps) {
    this.#deps = deps;
    this.#updateVersionMetric(undefined);
  }

  /** A leader's snapshot has replaced the membership. @throws {Error} if this program is too old for it */
  replaceMembership(membership: MembershipStore): void {
    const before = this.version;
    this.#deps = { ...this.#deps, membership };
    this.#logged = undefined;
    this.#updateVersionMetric(before);
    this.#emit("replaced");
    this.checkOwnVersion();
  }

  members(): readonly ClusterMember[] {
    const { membership, expected } = this.#deps;
    const members = membership.members();
    return members.length > 0 ? members : expected;
  }

  /** Call this at startup with the committed entries that the store lacks. */
  expectReplay(entries: readonly Entry[]): void {
    const index = entries.findLast(({ type }) => type === EntryType.confChange)?.index;
    if (index === undefined) return;
    this.#logged = {
      index,
      members: applyChanges(this.#deps.membership.members(), { entries, commit: index }).members,
    };
  }

  /**
   * The members once the committed part of the local log is applied. During the replay at a start, `members` may have
   * only half of a recovery's removals. This is a forecast, so raft's quorum must not depend on it.
   */
  committedMembers(): readonly ClusterMember[] {
    return this.#logged?.members ?? this.members();
  }

  /** The members to connect to: the committed ones, or the expected ones until the log has added a joining member. */
  latestMembers(): readonly ClusterMember[] {
    const { expected, identity } = this.#deps;
    const members = this.committedMembers();
    const hasOwn = (list: readonly ClusterMember[]): boolean => list.some(({ id }) => id === identity.memberId);
    return hasOwn(members) || !hasOwn(expected) || this.isRemoved(identity.memberId) ? members : expected;
  }

  /** Whether the member was removed. A removed ID can never rejoin. */
  isRemoved(id: bigint): boolean {
    return this.#deps.membership.isRemoved(id);
  }

  removedIds(): readonly bigint[] {
    return this.#deps.membership.removedIds();
  }

  /** The cluster version, such as `3.5.0`, or undefined until the members have set it. */
  get version(): string | undefined {
    return this.#deps.membership.clusterVersion;
  }

  /** The version, and the current downgrade. */
  get versions(): DowngradeView {
    return this.#deps.membership;
  }

  /**
   * Calls back when the cluster's version has decreased: members that cannot apply all earlier entries may now join.
   */
  onVersionLowered(listener: () => void): void {
    this.#onVersionLowered = listener;
  }

  /** Sets the listener that runs whenever a member's attributes or the cluster version have been applied. */
  onStated(listener: PublicationListener): void {
    this.#onStated = listener;
  }

  /** Returns an unsubscribe function. */
  onChange(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  member(id: bigint): ClusterMember | undefined {
    return this.#deps.membership.member(id);
  }

  isLearner(id: bigint): boolean {
    return this.#deps.membership.member(id)?.isLearner ?? false;
  }

  /** @throws {Error} if this program is too old for the cluster */
  checkOwnVersion(): void {
    const { membership, ownVersion } = this.#deps;
    const rejection = checkOwnVersion(ownVersion, membership);
    if (rejection !== undefined) throw new Error(rejection);
  }

  /**
   * Applies a configuration change. An invalid change leaves the raft configuration as it is, and its proposer gets an
   * error.
   * @param isNew - false if the change is replayed: the stored membership has it, and only the raft node needs it
   * @throws {EtcdError}
   */
  applyConfChange(
    entry: Entry,
    {
      isNew,
      learners,
      apply,
    }: {
      readonly isNew: boolean;
      /** The learners in the raft node's configuration before the change. */
      readonly learners: readonly bigint[];
      apply(change: ConfChange | ConfChangeV2): ConfState;
    },
  ): readonly ClusterMember[] {
    if (entry.index >= (this.#logged?.index ?? 0)) this.#logged = undefined;
    if (entry.type === EntryType.confChangeV2) {
      const joint = raftpb.ConfChangeV2.decode(entry.data);
      apply({ ...joint, context: joint.context ?? noContext });
      return this.members();
    }
    const decoded = raftpb.ConfChange.decode(entry.data);
    const change = { ...decoded, context: decoded.context ?? noContext };
    try {
      if (isNew) this.#applyToMembership(decoded);
    } catch (error) {
      apply({ ...change, nodeId: noMember });
      throw error;
    }
    const isMade = isNew || this.wasMade(decoded, learners);
    apply(isMade ? change : { ...change, nodeId: noMember });
    return this.members();
  }

  /**
   * Returns true if a replayed change was accepted when it was first applied, and false if it was rejected.
   * @param learners - the learners before the change
   */
  wasMade(change: raftpb.ConfChange, learners: readonly bigint[]): boolean {
    const { membership } = this.#deps;
    return wasMade(decodeConfChange(change), { membership, learners });
  }

  #applyToMembership(decoded: raftpb.ConfChange): void {
    const { membership, logger } = this.#deps;
    const change = decodeConfChange(decoded);
    membership.validate(change);
    const before = membership.member(decoded.nodeId);
    membership.applyConfiguration(change);
    const member = membership.member(decoded.nodeId) ?? before;
    // A member that is added has no name until it has started.
    logger.info(changeMessages[change.kind], {
      "member-id": formatHexId(decoded.nodeId),
      name: member?.name ?? "",
      "peer-urls": member?.peerUrls ?? [],
      "is-learner": member?.isLearner ?? false,
    });
  }

  /** Applies a v2 request by which 3.4 and 3.5 publish attributes or the cluster version. Ignores other requests. */
  applyV2(request: etcdserverpb.Request, form: V2Form = "old"): void {
    const change = decodeV2Request(request);
    if (change !== undefined) this.#applyChange(change, form);
  }

  /** Applies a cluster request in the encoding that 3.5 introduced. Returns false for any other request. */
  applyRequest(request: etcdserverpb.InternalRaftRequest): boolean {
    const change = decodeClusterRequest(request);
    if (change === undefined) return false;
    this.#applyChange(change, "new");
    // This request was in flight when the version was lowered. Older members that join now cannot apply it, so it must
    // be treated like the entries from before the downgrade.
    if (change.kind === "attributes" && !isKnownToAll(request, this.version)) {
      this.#onVersionLowered();
    }
    return true;
  }

  #applyChange(change: ClusterChange, form: ChangeForm): void {
    const { membership } = this.#deps;
    const before = membership.clusterVersion;
    membership.applyCluster(change, { isHidden: form === "hidden" });
    if (change.kind !== "downgrade") this.#onStated(change, form);
    if (change.kind !== "version") {
      this.#emit(change.kind === "attributes" ? "publication" : "downgrade");
      return;
    }
    this.#updateVersionMetric(before);
    this.#emit("version");
    if (change.version !== before) this.#logVersionChange(before, change.version);
    this.checkOwnVersion();
    if (before !== undefined && isNewer(before, change.version)) this.#onVersionLowered();
  }

  #emit(event: ClusterEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  #updateVersionMetric(before: string | undefined): void {
    const gauge = this.#deps.metrics.etcd_cluster_version;
    const { version } = this;
    if (before !== undefined) gauge.labels(formatMinorVersion(before)).set(0);
    if (version !== undefined) gauge.labels(formatMinorVersion(version)).set(1);
  }

  #logVersionChange(from: string | undefined, to: string): void {
    const { identity, logger } = this.#deps;
    const ids = { "cluster-id": formatHexId(identity.clusterId), "local-member-id": formatHexId(identity.memberId) };
    if (from === undefined) {
      logger.info("set initial cluster version", { ...ids, "cluster-version": to });
    } else {
      logger.info("updated cluster version", { ...ids, from, to });
    }
    logger.debug("enabled capabilities for version", { "cluster-version": to });
  }

  /** The cluster's part of a raft snapshot: the members as etcd's v2 tree. */
  v2State(): Buffer {
    return encodeV2State(this.#deps.membership);
  }

  /** The members as node /0 of a v2 store. undefined for upstream members from 3.6 on, which have no v2 store. */
  v2Cluster({ isAppliance }: { readonly isAppliance: boolean }): string | undefined {
    const { version } = this;
    const isLate = version !== undefined && !isNewer(firstWithoutV2, version);
    return isLate && !isAppliance ? undefined : encodeV2Cluster(this.#deps.membership);
  }
}

/** Upstream members of this version reject a snapshot with v2 keys. */
const firstWithoutV2 = "3.6.0";
/** Upstream's messages. */
const changeMessages = {
  add: "added member",
  promote: "promote member",
  remove: "removed member",
  update: "updated member",
} as const;
const noContext = Buffer.alloc(0);
