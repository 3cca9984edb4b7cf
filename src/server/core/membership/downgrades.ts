import { errorMessage, etcdError, type Logger } from "../../../platform/base/index.ts";
import { isKnownToAll } from "../../../store/apply/index.ts";
import {
  allMembersSupport,
  checkDowngrade,
  checkDowngradeCancel,
  type Downgrade,
  formatMinorVersion,
  hasReachedTarget,
  hasV34Members,
  nextClusterVersion,
} from "../../../store/membership/index.ts";
import { membershippb } from "../../../wire/protobuf/index.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster } from "./cluster.ts";
import { fetchMemberVersions, type VersionSources } from "./member-versions.ts";
import { type ChangeProposer, proposeChange } from "./propose-change.ts";

const { DowngradeInfoSetRequest } = membershippb;

interface DowngradeDeps extends VersionSources {
  readonly cluster: Cluster;
  readonly proposer: ChangeProposer;
  readonly barrier: ReadBarrier;
  readonly logger: Logger;
}

/**
 * Prepares a cluster for members that are one minor version older. `validate`, `enable` and `cancel` resolve with the
 * current cluster version, such as `3.7`.
 *
 * Once a downgrade is enabled the leader lowers the cluster's version to the target (`VersionMonitor`), and each member
 * compacts its raft log after that, so that older members never see an entry which they cannot apply; from then on they
 * may join. As appliance members need not be replaced, the next downgrade may follow at once.
 */
export class Downgrades {
  readonly #deps: DowngradeDeps;

  constructor(deps: DowngradeDeps) {
    this.#deps = deps;
  }

  async validate(target: string): Promise<string> {
    await this.#check(target);
    return this.#version();
  }

  /**
   * Whether a downgrade is enabled but the cluster version has not reached its target yet. Joining members of 3.5 and
   * later query this, and take true to mean that the cluster version is still above their own.
   */
  async isAhead(): Promise<boolean> {
    const { barrier, cluster } = this.#deps;
    await barrier.wait();
    return cluster.versions.downgrade.enabled && !hasReachedTarget(cluster.versions);
  }

  /** Returns the version that the cluster will have. */
  async #check(target: string): Promise<string> {
    const { barrier, cluster } = this.#deps;
    await barrier.wait();
    const version = checkDowngrade(cluster.versions, target);
    const isNext = cluster.versions.downgrade.enabled;
    const isLast = hasV34Members(version);
    const members = isNext || isLast ? await fetchMemberVersions(this.#deps) : [];
    if (isNext && !allMembersSupport(members, version)) throw etcdError("DowngradeInProcess");
    // Upstream 3.5 crashes in a downgrade to 3.4, and later versions write entries that make 3.4 panic.
    if (isLast && !members.every((member) => member?.isFlexible)) throw etcdError("NotCapable");
    // The cluster's version may have changed while the members were queried.
    return checkDowngrade(cluster.versions, target);
  }

  async enable(target: string): Promise<string> {
    const { proposer, logger } = this.#deps;
    try {
      const ver = await this.#check(target);
      const downgradeInfoSet = DowngradeInfoSetRequest.create({ enabled: true, ver });
      await proposer.request({ downgradeInfoSet });
    } catch (error) {
      const reason = errorMessage(error);
      logger.warn("reject downgrade request", { error: reason });
      throw error;
    }
    return this.#version();
  }

  /** @throws {EtcdError} also NotCapable, while there is a member of the older version, or one that does not respond */
  async cancel(): Promise<string> {
    const { proposer, cluster } = this.#deps;
    const { clusterVersion } = cluster.versions;
    checkDowngradeCancel(cluster.versions);
    const downgradeInfoSet = DowngradeInfoSetRequest.create();
    if (!isKnownToAll({ downgradeInfoSet }, clusterVersion)) await this.#restoreVersion();
    await proposer.request({ downgradeInfoSet });
    return this.#version();
  }

  /**
   * Raises the cluster version again. It was already lowered to a version that has no request to cancel a downgrade, so
   * only a version change signals the cancellation to all members.
   */
  async #restoreVersion(): Promise<void> {
    const { cluster, proposer } = this.#deps;
    const { clusterVersion } = cluster.versions;
    const members = await fetchMemberVersions(this.#deps);
    const servers = members.map((member) => member?.server);
    const next = nextClusterVersion({ clusterVersion, downgrade: notEnabled, servers });
    if (next === undefined) throw etcdError("NotCapable");
    await proposeChange(proposer, { kind: "version", version: next }, clusterVersion);
  }

  #version(): string {
    const { version } = this.#deps.cluster;
    if (version === undefined) throw etcdError("ClusterVersionUnavailable");
    return formatMinorVersion(version);
  }
}

const notEnabled: Downgrade = { enabled: false, targetVersion: "" };
