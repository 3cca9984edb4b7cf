import type { RaftLog } from "./log.ts";
import { isVoter, type Membership } from "./membership.ts";
import type { RaftSettings } from "./options.ts";
import { type Draft, messageFrom, Outbox } from "./outbox.ts";
import type { Progress } from "./progress.ts";
import { quorumVote, type VoteResult } from "./quorum.ts";
import type { ReadOnlyQueue, ReadRequest } from "./read-only.ts";
import { type HardState, MessageType, noMember, type Snapshot } from "./types.ts";

export interface FollowerState {
  readonly kind: "follower";
  /** The id of the current leader, or 0n if no leader is known. */
  leader: bigint;
}

/** The state of a candidate that collects votes, or of a pre-candidate that collects pre-votes. */
export interface CampaignState {
  readonly kind: "preCandidate" | "candidate";
  /** Whether each member granted its vote. Only a member's first response counts. */
  readonly ballots: Map<bigint, boolean>;
}

export interface LeaderState {
  readonly kind: "leader";
  /** The replication progress of every member. It includes the leader, unless the leader has been removed. */
  readonly progress: Map<bigint, Progress>;
  readonly readOnly: ReadOnlyQueue;
  /** Reads that arrived before this leader's first commit of its term, and so before it knows the commit index. */
  pendingReads: ReadRequest[];
  /** The target of the leadership transfer in progress, or 0n if there is none. A transfer blocks proposals. */
  transferee: bigint;
  /** No further configuration change may be proposed until the entry at this index is applied. */
  pendingConfIndex: number;
  /** Data bytes of entries proposed in this term and not yet committed. */
  uncommittedBytes: number;
  /** Whether the next Ready must send appends to the followers, with new entries or a new commit index. */
  broadcastDue: boolean;
  /** Whether the next broadcast must send the commit index even to followers that are not waiting for it. */
  commitDue: boolean;
  /** Whether the last broadcast withheld a new commit index from a follower because of `lazyCommit`. */
  commitOwed: boolean;
}

type RoleState = FollowerState | CampaignState | LeaderState;

export interface ReadState {
  /** The state machine may serve the read once it has applied this index. */
  readonly index: number;
  readonly context: Buffer;
}

/**
 * The state that all roles share. The other files here contain functions over it, one file per role; `RaftNode` owns
 * it. A member votes once per term; the term never decreases.
 */
export class Core {
  readonly settings: RaftSettings;
  readonly log: RaftLog;
  readonly outbox = new Outbox();
  term: number;
  vote: bigint;
  role: RoleState = { kind: "follower", leader: noMember };
  membership: Membership;
  /** The newest snapshot available for followers whose entries were compacted away. */
  snapshot: Snapshot | undefined;
  /**
   * On a follower or candidate, the ticks since the leader's last message or the start of the last campaign. On a
   * leader, the ticks since the last check-quorum round.
   */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  electionTimeoutTicks = 0;
  /** The persisted term and vote. Messages that depend on a newer term or vote wait until it is persisted. */
  durableTerm: number;
  durableVote: bigint;
  /** The commit index of the last synced write. */
  durableCommit = 0;
  /** A commit index that must be synced before the log takes it. See `mustSyncCommit`. */
  commitToSync = 0;
  readStates: ReadState[] = [];
  /** See `RaftNode.replicatedIndex`. */
  replicatedIndex = 0;
  /** The latest `RaftOptions.lossTerm` of this member, and of those that have voted for it. */
  lossTerm: number;

  constructor(
    settings: RaftSettings,
    from: { readonly log: RaftLog; readonly hardState: HardState; readonly membership: Membership },
  ) {
    this.settings = settings;
    this.log = from.log;
    this.lossTerm = settings.lossTerm;
    this.term = from.hardState.term;
    this.vote = from.hardState.vote;
    this.durableTerm = this.term;
    this.durableVote = this.vote;
    this.membership = from.membership;
    this.drawElectionTimeout();
  }

  get id(): bigint {
    return this.settings.id;
  }

  /** The leader of this term, if known; 0n otherwise. */
  get leader(): bigint {
    if (this.role.kind === "leader") return this.id;
    return this.role.kind === "follower" ? this.role.leader : noMember;
  }

  /** True if this member may campaign: a voter whose state is not about to be replaced by a snapshot. */
  get promotable(): boolean {
    return isVoter(this.membership, this.id) && this.log.pendingSnapshot === undefined;
  }

  get termIsDurable(): boolean {
    return this.durableTerm === this.term && this.durableVote === this.vote;
  }

  /** Sends from this member and in the current term, unless the draft says otherwise. */
  send(draft: Draft): void {
    this.outbox.add(messageFrom(draft, this.id, this.term), this.termIsDurable);
  }

  drawElectionTimeout(): void {
    const { electionTicks, random } = this.settings;
    this.electionTimeoutTicks = electionTicks + random.below(electionTicks);
  }

  /** The result of the vote so far. */
  tally(ballots: ReadonlyMap<bigint, boolean>): VoteResult {
    return quorumVote(this.membership, (id) => ballots.get(id));
  }

  /** Returns a confirmed read to the member that requested it. */
  respondToRead(request: ReadRequest, index: number): void {
    if (request.from === noMember || request.from === this.id) {
      this.readStates.push({ index, context: request.context });
      return;
    }
    this.send({
      type: MessageType.readIndexResp,
      to: request.from,
      index,
      entries: [{ term: 0, index: 0, type: 0, data: request.context }],
    });
  }

  info(event: string, facts: { readonly [name: string]: number | bigint | string } = {}): void {
    this.settings.logger.info(event, { member: hex(this.id), term: this.term, ...facts });
  }
}

/** Formats a member id for logs. */
export function hex(id: bigint): string {
  return id.toString(16);
}
