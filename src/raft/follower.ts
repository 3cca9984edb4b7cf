import { hup } from "./campaign.ts";
import { type Core, type FollowerState, hex } from "./core.ts";
import { RaftError } from "./errors.ts";
import { membershipFrom } from "./membership.ts";
import { compareHistories, type HistoryVerdict, type TermMark } from "./term-marks.ts";
import { type ConfState, emptyData, type Message, MessageType, noMember, type Snapshot } from "./types.ts";

/** Handles a message of this term as follower. */
export function stepFollower(core: Core, follower: FollowerState, message: Message): void {
  switch (message.type) {
    case MessageType.app:
    case MessageType.heartbeat:
    case MessageType.snap:
      core.electionElapsed = 0;
      follower.leader = message.from;
      handleLeaderMessage(core, message);
      return;
    case MessageType.prop:
    case MessageType.readIndex:
      forward(core, follower, message);
      return;
    case MessageType.transferLeader:
      forwardTransfer(core, follower, message.from);
      return;
    case MessageType.timeoutNow:
      // The leader itself requests this election, so the pre-vote is skipped and the voters ignore the leader's lease.
      hup(core, "transfer");
      return;
    case MessageType.readIndexResp:
      if (message.entries.length !== 1) return;
      core.readStates.push({ index: message.index, context: message.entries[0]?.data ?? emptyData });
  }
}

/** Handles appends, heartbeats and snapshots of this term's leader. The role must be follower already. */
export function handleLeaderMessage(core: Core, message: Message): void {
  switch (message.type) {
    case MessageType.app:
      handleAppend(core, message);
      return;
    case MessageType.heartbeat:
      handleHeartbeat(core, message);
      return;
    case MessageType.snap:
      handleSnapshot(core, message);
      return;
  }
}

/** Asks the leader to transfer leadership to `target`, which is sent in the request's `from` field. */
export function forwardTransfer(core: Core, follower: FollowerState, target: bigint): void {
  if (follower.leader === noMember) return;
  core.send({ type: MessageType.transferLeader, to: follower.leader, from: target });
}

/** Forwards another member's proposal or read as if it were this member's own. */
function forward(core: Core, follower: FollowerState, message: Message): void {
  if (follower.leader === noMember) return;
  const { type, entries } = message;
  core.send({ type, to: follower.leader, term: 0, entries });
}

function handleAppend(core: Core, message: Message): void {
  const { log } = core;
  const { from, index, logTerm, entries } = message;
  if (index < log.committed) {
    core.send({ type: MessageType.appResp, to: from, index: log.committed });
    return;
  }
  // The response above brings the leader to this index, unless its log is shorter. Then its heartbeat says so.
  if (index === log.committed && !log.matches(index, logTerm)) throw conflictError(core, from);
  const lastNewIndex = log.maybeAppend({ index, term: logTerm }, entries);
  if (lastNewIndex !== undefined) {
    log.commitTo(Math.min(message.commit, lastNewIndex));
    core.send({ type: MessageType.appResp, to: from, index: lastNewIndex });
    return;
  }
  // Give the leader a hint where to retry. Its entries up to `index` have terms of at most `logTerm`, so local entries
  // with a higher term cannot match and need not be probed.
  const rejectHint = log.lastIndexUpToTerm(index, logTerm);
  core.send({
    type: MessageType.appResp,
    to: from,
    index,
    reject: true,
    rejectHint,
    logTerm: log.term(rejectHint) ?? 0,
  });
}

/** A leader has every committed entry (raft paper 5.4), unless the disks of a majority went back in time. */
function conflictError({ log }: Core, leader: bigint): RaftError {
  return new RaftError(
    "committedConflict",
    `its log is committed up to index ${log.committed}, with entries that the leader does not have`,
    { leader: hex(leader), committed: log.committed },
  );
}

function handleHeartbeat(core: Core, message: Message): void {
  const { from, commit, context } = message;
  if (message.reject) throw conflictError(core, from);
  if (commit > core.log.lastIndex) {
    throw new RaftError(
      "commitBeyondLog",
      "Cannot commit as this member has lost entries it had acknowledged to the leader: its data is an old copy, or its disk lost synced writes",
      { leader: hex(from), commit, lastIndex: core.log.lastIndex },
    );
  }
  core.log.commitTo(commit);
  core.replicatedIndex = message.index;
  core.send({ type: MessageType.heartbeatResp, to: from, context });
}

export function judgeSnapshot({ log }: Core, end: Snapshot["metadata"], marks: readonly TermMark[]): HistoryVerdict {
  const own = { marks: log.termMarks, end: { index: log.committed, term: log.term(log.committed) ?? 0 } };
  return compareHistories(own, { marks, end });
}

function handleSnapshot(core: Core, message: Message): void {
  const { from, snapshot } = message;
  if (snapshot === undefined) return;
  if (judgeSnapshot(core, snapshot.metadata, message.entries) === "conflict") throw conflictError(core, from);
  const restored = restore(core, message);
  const index = restored ? core.log.lastIndex : core.log.committed;
  core.info(restored ? "restored a snapshot" : "ignored a snapshot", {
    from: hex(from),
    snapshotIndex: snapshot.metadata.index,
    committed: core.log.committed,
  });
  core.send({ type: MessageType.appResp, to: from, index });
}

/** Replaces the log and the configuration by the snapshot. Returns false if the snapshot is unnecessary or invalid. */
function restore(core: Core, message: Message): boolean {
  const snapshot = message.snapshot!;
  const { index, term, confState } = snapshot.metadata;
  if (index <= core.log.committed) return false;
  // A snapshot that omits this member is a bug in the sender: after restoring it, this member would never catch up.
  if (!includesMember(confState, core.id)) return false;
  if (core.log.matches(index, term)) {
    core.log.commitTo(index);
    return false;
  }
  core.log.restore(snapshot, message.entries);
  core.snapshot = snapshot;
  core.membership = membershipFrom(confState);
  return true;
}

function includesMember(confState: ConfState, id: bigint): boolean {
  const { voters, learners, votersOutgoing } = confState;
  return voters.includes(id) || learners.includes(id) || votersOutgoing.includes(id);
}
