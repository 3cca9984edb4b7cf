import type { Core, LeaderState } from "./core.ts";
import { isJoint } from "./membership.ts";
import { type Entry, EntryType, emptyData, type Message, MessageType, noMember } from "./types.ts";

export type DropReason =
  /** No leader is known, or an election is under way. */
  | "noLeader"
  /** A leadership transfer is under way. */
  | "transferring"
  /** Too many proposed bytes are not committed yet. */
  | "uncommittedBytes"
  /** This leader has been removed from the cluster. */
  | "removed"
  /** An earlier configuration change may not have been applied yet. */
  | "confChangePending"
  /** A joint configuration must be left first. */
  | "joint"
  /** There is no joint configuration to leave. */
  | "notJoint";

export type ProposeResult =
  /** The entry is in this leader's log. The proposal succeeds if an entry with this term is committed at this index. */
  | { readonly kind: "accepted"; readonly index: number; readonly term: number }
  /** The proposal was sent to the leader, which may still drop it. The proposer needs its own timeout. */
  | { readonly kind: "forwarded"; readonly to: bigint }
  /** Nothing happened; the caller may try again. */
  | { readonly kind: "dropped"; readonly reason: DropReason };

function dropped(reason: DropReason): ProposeResult {
  return Object.freeze({ kind: "dropped", reason });
}

const drops: { readonly [reason in DropReason]: ProposeResult } = {
  noLeader: dropped("noLeader"),
  transferring: dropped("transferring"),
  uncommittedBytes: dropped("uncommittedBytes"),
  removed: dropped("removed"),
  confChangePending: dropped("confChangePending"),
  joint: dropped("joint"),
  notJoint: dropped("notJoint"),
};

/** An entry that has no index and term yet. `isLeaveJoint` only matters for configuration changes. */
interface ProposedEntry {
  readonly type: EntryType;
  readonly data: Buffer;
  readonly isLeaveJoint: boolean;
}

export function proposeHere(core: Core, proposal: ProposedEntry): ProposeResult {
  const { role } = core;
  if (role.kind === "leader") return proposeAsLeader(core, role, proposal);
  if (role.kind !== "follower" || role.leader === noMember) return drops.noLeader;
  const { type, data } = proposal;
  core.send({ type: MessageType.prop, to: role.leader, term: 0, entries: [{ term: 0, index: 0, type, data }] });
  return { kind: "forwarded", to: role.leader };
}

/** Appends to the leader's log; followers are sent the entry at the next Ready, batched with others. */
function proposeAsLeader(core: Core, leader: LeaderState, proposal: ProposedEntry): ProposeResult {
  const { type, data } = proposal;
  if (!leader.progress.has(core.id)) return drops.removed;
  if (leader.transferee !== noMember) return drops.transferring;
  if (type !== EntryType.normal) {
    const rejection = confChangeRejection(core, leader, proposal.isLeaveJoint);
    if (rejection !== undefined) return drops[rejection];
  }
  const bytes = leader.uncommittedBytes + data.length;
  // A single proposal larger than the limit passes when nothing else is uncommitted; empty ones always do.
  if (leader.uncommittedBytes > 0 && data.length > 0 && bytes > core.settings.uncommittedBytesMax) {
    return drops.uncommittedBytes;
  }
  const index = core.log.lastIndex + 1;
  const { term } = core;
  core.log.push({ term, index, type, data });
  leader.uncommittedBytes = bytes;
  leader.broadcastDue = true;
  if (type !== EntryType.normal) leader.pendingConfIndex = index;
  return { kind: "accepted", index, term };
}

/**
 * Handles a proposal forwarded by a follower. A configuration change not allowed now becomes an empty entry, as in
 * etcd.
 */
export function proposeForwarded(
  core: Core,
  leader: LeaderState,
  { from, entries }: Pick<Message, "from" | "entries">,
): void {
  for (const { type, data } of entries) {
    const isLeaveJoint = type === EntryType.confChangeV2 && core.settings.isLeaveJoint(data);
    if (type !== EntryType.normal && confChangeRejection(core, leader, isLeaveJoint) !== undefined) {
      core.info("ignoring a configuration change: one is pending, or it does not fit");
      proposeAsLeader(core, leader, normal(emptyData));
    } else {
      proposeAsLeader(core, leader, { type, data, isLeaveJoint });
    }
  }
  const progress = leader.progress.get(from);
  if (progress !== undefined) progress.awaitedCommit = core.log.lastIndex;
}

/** Leaves an auto-leave joint configuration once it is applied here. If dropped, the next apply tries again. */
export function maybeLeaveJoint(core: Core, leader: LeaderState): void {
  if (!core.membership.autoLeave || core.log.applied < leader.pendingConfIndex) return;
  const proposal = { type: EntryType.confChangeV2, data: emptyData, isLeaveJoint: true };
  const result = proposeAsLeader(core, leader, proposal);
  if (result.kind === "accepted") core.info("leaving the joint configuration");
}

/** Subtracts committed entries of this term from `uncommittedBytes`, which makes room for new proposals. */
export function releaseUncommitted(core: Core, entries: readonly Entry[]): void {
  const { role } = core;
  if (role.kind !== "leader") return;
  for (const entry of entries) {
    if (entry.term === core.term) role.uncommittedBytes -= entry.data.length;
  }
}

export function normal(data: Buffer): ProposedEntry {
  return { type: EntryType.normal, data, isLeaveJoint: false };
}

/**
 * Returns why a configuration change cannot be proposed now, if there is a reason. At most one change may be unapplied
 * at a time, because two could produce disjoint majorities (raft thesis 4.1).
 */
function confChangeRejection(
  core: Core,
  leader: LeaderState,
  isLeaveJoint: boolean,
): "confChangePending" | "joint" | "notJoint" | undefined {
  if (leader.pendingConfIndex > core.log.applied) return "confChangePending";
  if (isJoint(core.membership) && !isLeaveJoint) return "joint";
  if (!isJoint(core.membership) && isLeaveJoint) return "notJoint";
  return undefined;
}
