import type { RaftNode } from "../../../raft/index.ts";
import type { WatchHub } from "../../../store/watch/index.ts";
import { guardRaft } from "../consensus/guard-raft.ts";
import { LeaderClient } from "../consensus/leader-client.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import { type RaftView, workInProgress } from "../consensus/raft-view.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { RequestIds } from "../consensus/request-id.ts";
import type { DiskState } from "../health/disk-state.ts";
import { Liveness } from "../health/liveness.ts";
import type { Leadership } from "../leadership/leadership.ts";
import { progressIntervalMs } from "../maintenance/watch-pump.ts";
import { Member } from "../member/member.ts";
import type { OldestVersion } from "../membership/member-versions.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Peers } from "../peers/peers.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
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
  readonly hub: WatchHub;
  readonly disk: DiskState;
  readonly timeoutMs: number;
  failed(error: unknown): void;
}

/** The member's interface for its API, on top of the components that do the work. */
export function createMember(options: MemberOptions, parts: MemberParts): Member {
  const { log, view, raft, leadership, peers, disk, clock, logger, random } = parts;
  const { watchProgressNotifyMs, txnOperationsMax, requestBytesMax, strictReconfigCheck } = options;
  const { memberId: id, clusterId } = log.identity;
  const { watch: leaderWatch, loss } = leadership;
  const { timeoutMs } = parts;
  const liveness = new Liveness(workInProgress(view, parts), { clock, logger });
  return new Member({
    ...parts,
    id,
    clusterId,
    raft: view,
    log: raft,
    raftStatus: () => raft.status(),
    transfer: (target) => guardRaft(() => leadership.handOver(target), parts.failed),
    observeLoad: (isOverloaded) => leadership.observeLoad(isOverloaded),
    leaderWatch,
    earlyElection: leadership.earlyElection,
    onLeaderLoss: (listener) => loss.onLoss(listener),
    leaderClient: new LeaderClient({ ownId: id, leaderWatch, clock, logger, timeoutMs }),
    queries: peers.queries,
    appendStats: peers.stats,
    activeSinceMs: (member) => peers.activeSinceMs(member),
    findPeerFailure: (member) => peers.findFailure(member),
    strictReconfigCheck,
    learnersMax: options.learnersMax,
    ownVersion: options.version,
    progressIntervalMs: () => progressIntervalMs(watchProgressNotifyMs, random),
    txnOperationsMax,
    requestBytesMax,
    diskTrouble: () => disk.trouble,
    isAlive: () => liveness.isAlive(),
    writingSinceMs: () => liveness.writingSinceMs,
    slowness: () => leadership.slowness,
  });
}
