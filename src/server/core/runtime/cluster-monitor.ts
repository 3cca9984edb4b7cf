import type { Clock, Logger } from "../../../platform/base/index.ts";
import { noMember } from "../../../raft/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { PeerQueries } from "../../peer/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import { CorruptionMonitor } from "../corruption/corruption-monitor.ts";
import { checkInitially } from "../corruption/initial-check.ts";
import type { QuotaAlarm } from "../maintenance/quota-alarm.ts";
import { QuotaAlarmMonitor } from "../maintenance/quota-alarm-monitor.ts";
import type { Member } from "../member/member.ts";
import type { Cluster } from "../membership/cluster.ts";
import { Republisher } from "../membership/republisher.ts";
import { VersionMonitor } from "../membership/version-monitor.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { LiveState } from "../state-machine/live-state.ts";

const { AlarmType } = etcdserverpb;

interface ClusterMonitorDeps {
  readonly ownId: bigint;
  readonly member: Member;
  readonly cluster: Cluster;
  readonly state: LiveState;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly queries: PeerQueries;
  readonly quotaAlarm?: QuotaAlarm | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The leader's monitoring of the other members: their versions, their space, and whether their data are the same. */
export class ClusterMonitor {
  readonly #deps: ClusterMonitorDeps;
  readonly #options: MemberOptions;
  readonly #versions: VersionMonitor;
  readonly #republisher: Republisher;
  #corruption: CorruptionMonitor | undefined;
  #quota: QuotaAlarmMonitor | undefined;

  constructor(options: MemberOptions, deps: ClusterMonitorDeps) {
    this.#deps = deps;
    this.#options = options;
    this.#versions = new VersionMonitor({
      ...deps,
      ownVersion: options.version,
      raft: deps.member.raft,
      downgrades: deps.member.downgrades,
    });
    this.#republisher = new Republisher(deps);
  }

  /** Call this before `start`. @throws {Error} if another member has different data */
  checkData(): Promise<void> {
    return checkInitially(this.#hashing());
  }

  start(): void {
    const { member, clock, quotaAlarm } = this.#deps;
    const raiseAlarm = () => member.alarms.raise(AlarmType.CORRUPT, noMember);
    const deps = { ...this.#hashing(), raft: member.raft, clock, raiseAlarm };
    this.#corruption = new CorruptionMonitor(deps, this.#options);
    const { raft, alarms } = member;
    this.#quota = quotaAlarm && new QuotaAlarmMonitor({ ...this.#deps, quotaAlarm, raft, alarms });
  }

  /** This member has become the leader. */
  lead(): void {
    this.#versions.checkNow();
  }

  stop(): void {
    this.#versions.stop();
    this.#republisher.stop();
    this.#corruption?.stop();
    this.#quota?.stop();
  }

  #hashing() {
    const { ownId, cluster, queries, state, barrier, logger } = this.#deps;
    return {
      ownId,
      cluster,
      queries,
      logger,
      hashNow: () => state.store.hashKv(0),
      catchUp: async () => barrier.wait(),
      compactionHashes: () => state.store.compactionHashes,
    };
  }
}
