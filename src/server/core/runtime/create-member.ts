import type { RaftNode } from "../../../raft/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { guardRaft } from "../consensus/guard-raft.ts";
import { LeaderClient } from "../consensus/leader-client.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import { type RaftView, workInProgress } from "../consensus/raft-view.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { RequestIds } from "../consensus/request-id.ts";
import type { DiskState } from "../health/disk-state.ts";
import { Liveness } from "../health/liveness.ts";
import { moveLeader } from "../leadership/leader-transfer.ts";
import type { Leadership } from "../leadership/leadership.ts";
import { MemberLeases } from "../leases/member-leases.ts";
import type { Member } from "../member/member.ts";
import { MemberAlarms } from "../member/member-alarms.ts";
import { MemberKv } from "../member/member-kv.ts";
import { MemberStatus } from "../member/member-status.ts";
import { MemberStorage } from "../member/member-storage.ts";
import { Downgrades } from "../membership/downgrades.ts";
import { MemberChanges } from "../membership/member-changes.ts";
import type { OldestVersion } from "../membership/member-versions.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Peers } from "../peers/peers.ts";
import { ClientSnapshots } from "../snapshots/client-snapshots.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import { MemberUsers } from "../users/member-users.ts";
import { PasswordQueue } from "../users/password-queue.ts";
import { MemberV2 } from "../v2/member-v2.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { RuntimeDeps } from "./runtime-deps.ts";

interface MemberParts extends RuntimeDeps {
  readonly raft: RaftNode;
  readonly view: RaftView;
  readonly loop: RaftLoop;
  readonly applier: { readonly steps: number };
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly ids: RequestIds;
  readonly leadership: Leadership;
  readonly peers: Peers;
  readonly oldestVersion: OldestVersion;
  readonly appliedWait: AppliedWait;
  readonly watches: MemberWatches;
  readonly disk: DiskState;
  readonly timeoutMs: number;
  failed(error: unknown): void;
}

/** Creates the parts of a member that serve its API, and gives each one only the components that it uses. */
export function createMember(options: MemberOptions, parts: MemberParts): Member {
  const { clock, logger, metrics, random, credentials, state, cluster, repair, disk, timeoutMs } = parts;
  const { view: raft, proposer, barrier, ids, appliedWait, leadership, peers, oldestVersion } = parts;
  const { version: ownVersion, txnOperationsMax, requestBytesMax } = options;
  const { memberId: ownId, clusterId } = parts.log.identity;
  const { watch: leaderWatch } = leadership;
  const { queries } = peers;
  const transfer = (target: bigint): void => guardRaft(() => leadership.transferLeadership(target), parts.failed);
  const liveness = new Liveness(workInProgress(raft, parts), { clock, logger });
  const leaderClient = new LeaderClient({ ownId, leaderWatch, clock, logger, timeoutMs });
  const passwords = new PasswordQueue(credentials);
  const consensus = { raft, proposer, barrier, appliedWait };
  const { quotaAlarm } = parts;
  const alarms = new MemberAlarms({ id: ownId, state, cluster, proposer, quotaAlarm, diskFault: () => disk.fault });
  const users = new MemberUsers({
    ...consensus,
    state,
    cluster,
    credentials,
    passwords,
    oldestVersion,
    random,
    logger,
  });
  const kv = new MemberKv({ state, proposer, barrier, users, alarms, clock, metrics });
  const write = kv.write.bind(kv);
  return {
    id: ownId,
    clusterId,
    limits: { txnOperationsMax, requestBytesMax },
    raft,
    kv,
    watches: parts.watches,
    leases: new MemberLeases({ ...consensus, state, ids, leaderClient, queries, log: parts.raft, write, clock }),
    users,
    v2: new MemberV2({ state, proposer, oldestVersion, passwords, clock }),
    alarms,
    members: new MemberChanges({
      ownId,
      cluster,
      proposer,
      barrier,
      leaderClient,
      leaderWatch,
      transfer,
      queries,
      clock,
      sha1: parts.sha1,
      metrics: state.metrics,
      activeSinceMs: (id) => peers.activeSinceMs(id),
      raftStatus: () => parts.raft.status(),
      strictReconfigCheck: options.strictReconfigCheck,
      learnersMax: options.learnersMax,
    }),
    downgrades: new Downgrades({ ownId, ownVersion, cluster, proposer, barrier, queries, logger }),
    snapshots: new ClientSnapshots({ state, raft, clock }),
    storage: new MemberStorage({ state, clock }),
    status: new MemberStatus({ ownId, ownVersion, cluster, state, peers, leadership, disk, liveness, repair }),
    leadership,
    appendStats: peers.stats,
    header: (revision = state.store.currentRevision) =>
      etcdserverpb.ResponseHeader.create({ clusterId, memberId: ownId, revision, raftTerm: raft.appliedTerm }),
    moveLeader: (target) => moveLeader({ ownId, cluster, leaderWatch, transfer, timeoutMs }, target),
  };
}
