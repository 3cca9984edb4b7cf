import { afterAbout, type Clock, errorMessage, type Logger, type Timer } from "../../../platform/base/index.ts";
import { isKnownToAll } from "../../../store/apply/index.ts";
import { isDowngraded, type MemberVersion, nextClusterVersion } from "../../../store/membership/index.ts";
import { membershippb } from "../../../wire/protobuf/index.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster } from "./cluster.ts";
import type { Downgrades } from "./downgrades.ts";
import { fetchMemberVersions, type VersionSources } from "./member-versions.ts";
import { type ChangeProposer, proposeChange } from "./propose-change.ts";

const { DowngradeInfoSetRequest } = membershippb;

interface MonitorDeps extends VersionSources {
  readonly cluster: Cluster;
  readonly raft: { readonly isLeader: boolean; readonly term: number };
  readonly proposer: ChangeProposer;
  readonly barrier: Pick<ReadBarrier, "wait">;
  readonly downgrades: Pick<Downgrades, "cancel">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Interval for checking the members' versions (etcd: monitorVersionInterval). */
export const versionIntervalMs = 4_000;

/** The leader monitors the members' versions: it sets the cluster's version, and ends a completed downgrade. */
export class VersionMonitor {
  readonly #deps: MonitorDeps;
  #timer: Timer | undefined;
  #checking = false;
  #checkedTerm = 0;
  #isRecheckDue = false;
  #stopped = false;

  constructor(deps: MonitorDeps) {
    this.#deps = deps;
    // A publication may mean that a member has restarted with another version, and a downgrade sets a new target.
    deps.cluster.onChange((event) => {
      const isRelevant = event === "publication" || event === "downgrade";
      if (isRelevant && deps.raft.isLeader) this.checkNow();
    });
  }

  /** Call this when this member becomes the leader. */
  checkNow(): void {
    this.#timer?.cancel();
    void this.#check().then(() => this.#arm());
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer?.cancel();
    if (this.#stopped || !this.#deps.raft.isLeader) return;
    this.#timer = afterAbout(this.#deps.clock, versionIntervalMs, () => this.checkNow());
  }

  async #check(): Promise<void> {
    this.#isRecheckDue = this.#checking;
    if (this.#checking) return;
    this.#checking = true;
    try {
      await this.#catchUp();
      const members = await fetchMemberVersions(this.#deps);
      const servers = members.map((member) => member?.server);
      if (this.#stopped || !this.#deps.raft.isLeader) return;
      await this.#setVersion(servers);
      await this.#endDowngrade(members);
    } catch (error) {
      if (this.#stopped) return;
      const reason = errorMessage(error);
      this.#deps.logger.warn("failed to update cluster version", { error: reason });
    } finally {
      this.#checking = false;
    }
    if (this.#isRecheckDue && !this.#stopped) await this.#check();
  }

  /** Catches up once per term, as a new leader may not have applied the latest version and membership changes. */
  async #catchUp(): Promise<void> {
    const { barrier, raft } = this.#deps;
    const { term } = raft;
    if (term !== this.#checkedTerm) await barrier.wait();
    this.#checkedTerm = term;
  }

  async #setVersion(servers: readonly (string | undefined)[]): Promise<void> {
    const { cluster, proposer, logger } = this.#deps;
    const { clusterVersion, downgrade } = cluster.versions;
    const next = nextClusterVersion({ clusterVersion, downgrade, servers });
    if (next === undefined) return;
    if (clusterVersion === undefined) {
      logger.debug("setting up initial cluster version", { "cluster-version": next });
    } else {
      logger.info("updating cluster version", { from: clusterVersion, to: next });
    }
    await proposeChange(proposer, { kind: "version", version: next }, clusterVersion);
    logger.info("cluster version is updated", { "cluster-version": next });
  }

  async #endDowngrade(members: readonly (MemberVersion | undefined)[]): Promise<void> {
    const { cluster, downgrades, logger } = this.#deps;
    const { clusterVersion, downgrade } = cluster.versions;
    const downgradeInfoSet = DowngradeInfoSetRequest.create();
    // Members of 3.4 do not support downgrades, and cannot be notified that one has ended.
    if (!isKnownToAll({ downgradeInfoSet }, clusterVersion)) return;
    if (!isDowngraded(downgrade, members)) return;
    logger.info("the cluster has been downgraded", { "cluster-version": clusterVersion });
    await downgrades.cancel();
  }
}
