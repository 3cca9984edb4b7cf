import type { Logger, Random } from "../../../platform/base/index.ts";
import { type ConfState, RaftNode } from "../../../raft/index.ts";
import { raiseEntryData } from "../../../store/apply/index.ts";
import type { WorkInProgress } from "../health/liveness.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { guardRaft } from "./guard-raft.ts";
import type { OpenedLog } from "./opened-log.ts";
import type { RaftLoop } from "./raft-loop.ts";
import type { ReadIndexSource } from "./read-barrier.ts";

/** A read-only view of the current state of a member's raft node. */
export interface RaftView {
  readonly term: number;
  readonly leader: bigint;
  readonly isLeader: boolean;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  /**
   * The term of the last applied entry, which responses to clients report instead of `term`. Patroni recognizes a
   * member with stale data by it.
   */
  readonly appliedTerm: number;
  /** The configuration that results from the last applied configuration change. */
  readonly confState: ConfState;
}

interface RaftDeps {
  readonly log: OpenedLog;
  readonly random: Random;
  readonly logger: Logger;
  /** See `RaftOptions`. */
  readonly lossTerm: number;
}

/** The raft node, started from the log. A tick is one heartbeat interval. */
export function createRaft(options: MemberOptions, { log, random, logger, lossTerm }: RaftDeps): RaftNode {
  const { preVote, messageBytesMax } = options;
  const electionTicks = countElectionTicks(options);
  const id = log.identity.memberId;
  const settings = { id, random, logger, preVote, electionTicks, heartbeatTicks: 1 };
  const limits = messageBytesMax === undefined ? {} : { messageBytesMax };
  const extensions = { lazyCommit: true, sendsReplicatedIndex: true, sendsTermMarks: true };
  const loss = { lossTerm, dataAfterLoss: raiseEntryData };
  return new RaftNode({ ...settings, ...limits, ...extensions, ...loss }, log.persisted);
}

export function countElectionTicks({ electionTimeoutMs, heartbeatIntervalMs }: MemberOptions): number {
  return Math.max(2, Math.floor(electionTimeoutMs / heartbeatIntervalMs));
}

/** This member is the only voter. */
export function isLoneVoter(raft: RaftNode): boolean {
  const { voters, votersOutgoing } = raft.confState();
  return voters.length === 1 && votersOutgoing.length === 0 && voters[0] === raft.id;
}

export function raftView(
  raft: RaftNode,
  applier: { readonly applied: number; readonly appliedTerm: number },
): RaftView {
  return {
    get term() {
      return raft.term;
    },
    get leader() {
      return raft.leader;
    },
    get isLeader() {
      return raft.role === "leader";
    },
    get lastIndex() {
      return raft.lastIndex;
    },
    get lastTerm() {
      return raft.termOf(raft.lastIndex) ?? 0;
    },
    get committedIndex() {
      return raft.committedIndex;
    },
    get appliedIndex() {
      return applier.applied;
    },
    get appliedTerm() {
      return applier.appliedTerm;
    },
    get confState() {
      return raft.confState();
    },
  };
}

/** The state that the watchdog checks. */
export function workInProgress(
  view: RaftView,
  { loop, applier }: { readonly loop: RaftLoop; readonly applier: { readonly steps: number } },
): WorkInProgress {
  return {
    get committedIndex() {
      return view.committedIndex;
    },
    get appliedIndex() {
      return view.appliedIndex;
    },
    get appliedSteps() {
      return applier.steps;
    },
    get writingSinceMs() {
      return loop.writingSinceMs;
    },
  };
}

export function readIndexSource(
  raft: RaftNode,
  parts: { readonly loop: RaftLoop; isAlone(): boolean; failed(error: unknown): void },
): ReadIndexSource {
  return {
    get leadsAlone() {
      if (raft.role !== "leader" || !parts.isAlone()) return false;
      return raft.termOf(raft.committedIndex) === raft.term;
    },
    get committed() {
      return raft.committedIndex;
    },
    readIndex(context) {
      const result = guardRaft(() => raft.readIndex(context), parts.failed);
      parts.loop.poke();
      return result;
    },
  };
}
