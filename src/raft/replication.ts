// What a leader sends to its followers, and when entries are committed.

import { type Core, hex, type LeaderState } from "./core.ts";
import { countBytes } from "./log.ts";
import { listVoters } from "./membership.ts";
import type { Progress } from "./progress.ts";
import { quorumIndex } from "./quorum.ts";
import { confirmPendingReads } from "./reads.ts";
import { MessageType } from "./types.ts";

/** True if `broadcastAppend` is due and there are followers. */
export function broadcastPending(core: Core, leader: LeaderState): boolean {
  const { progress, broadcastDue } = leader;
  return broadcastDue && (progress.size > 1 || !progress.has(core.id));
}

/** Sends every follower what is due: new entries as far as its window allows, or a new commit index. */
export function broadcastAppend(core: Core, leader: LeaderState): void {
  const toAll = leader.commitDue || !core.settings.lazyCommit;
  leader.broadcastDue = false;
  leader.commitDue = false;
  leader.commitOwed = false;
  for (const [to, progress] of leader.progress) {
    if (to === core.id) continue;
    const sendsCommit = toAll || waitsForCommit(leader, progress);
    sendOutstanding(core, { to, progress, evenIfEmpty: sendsCommit && hasUnsentCommit(core, progress) });
    if (!sendsCommit && !progress.paused && hasUnsentCommit(core, progress)) leader.commitOwed = true;
  }
}

/** Whether the follower was sent committed entries, but not yet a commit index that covers them. */
function hasUnsentCommit(core: Core, progress: Progress): boolean {
  return Math.min(core.log.committed, progress.next - 1) > progress.sentCommit;
}

/** Whether the follower needs the commit index at once: for a waiting client, or for a configuration change. */
function waitsForCommit(leader: LeaderState, { awaitedCommit, sentCommit }: Progress): boolean {
  return Math.max(awaitedCommit, leader.pendingConfIndex) > sentCommit;
}

/** Sends until the follower has everything, or its window is full. */
function sendOutstanding(core: Core, target: AppendTarget): void {
  let sent = maybeSendAppend(core, target);
  while (sent) sent = maybeSendAppend(core, { ...target, evenIfEmpty: false });
}

interface AppendTarget {
  readonly to: bigint;
  readonly progress: Progress;
  readonly evenIfEmpty: boolean;
  /**
   * A paused follower gets an append without entries, whose response shows whether those in flight were lost. Entries
   * would pile up on a link that is merely slow.
   */
  readonly evenIfPaused?: boolean;
}

/**
 * Sends one append, or a snapshot if the entries it should start with are compacted. Returns false if nothing was sent
 * because the follower is paused, or there is nothing to send.
 */
export function maybeSendAppend(core: Core, target: AppendTarget): boolean {
  const { to, progress } = target;
  const { log } = core;
  const { paused } = progress;
  if (paused && (target.evenIfPaused !== true || progress.state.kind === "snapshot")) return false;
  const prevIndex = progress.next - 1;
  const prevTerm = log.term(prevIndex);
  if (prevTerm === undefined) return maybeSendSnapshot(core, to, progress);
  const hasEntries = !paused && progress.next <= log.lastIndex;
  if (!hasEntries && !target.evenIfEmpty) return false;
  const entries = hasEntries ? log.slice(progress.next, log.lastIndex + 1, core.settings.messageBytesMax) : [];
  const lastIndex = prevIndex + entries.length;
  const sent = hasEntries ? { lastIndex, bytes: countBytes(entries) } : undefined;
  progress.appendSent(sent, Math.min(log.committed, lastIndex));
  core.send({ type: MessageType.app, to, index: prevIndex, logTerm: prevTerm, entries, commit: log.committed });
  return true;
}

/** No snapshot is sent to an inactive member, or while the newest snapshot is older than the start of the log. */
function maybeSendSnapshot(core: Core, to: bigint, progress: Progress): boolean {
  const { snapshot } = core;
  if (!progress.recentActive || snapshot === undefined) return false;
  if (core.log.term(snapshot.metadata.index) === undefined) return false;
  core.info("sending a snapshot", { to: hex(to), snapshotIndex: snapshot.metadata.index });
  progress.becomeSnapshot(snapshot.metadata.index);
  const entries = core.settings.sendsTermMarks ? core.log.allTermMarks : [];
  core.send({ type: MessageType.snap, to, snapshot, entries });
  return true;
}

/**
 * Commits what a quorum has stored, if it is of this term: an entry of an earlier term is committed only through a
 * later one of this term (raft paper 5.4.2). Returns true if the commit index moved.
 */
export function maybeCommit(core: Core, leader: LeaderState): boolean {
  const index = quorumIndex(core.membership, (id) => leader.progress.get(id)?.match ?? 0);
  if (!Number.isFinite(index) || index <= core.log.committed) return false;
  if (!core.log.matches(index, core.term)) return false;
  if (mustSyncCommit(core, leader, index)) {
    core.commitToSync = index;
    return false;
  }
  core.log.commitTo(index);
  leader.broadcastDue = true;
  confirmPendingReads(core, leader);
  return true;
}

/**
 * A member that learns of its removal never votes again. If the other of two voters then lost the commit index in a
 * power failure, it would need that vote forever. So a leader of two voters syncs the commit index of a configuration
 * change before any member can learn of it. Larger clusters have a quorum without the removed member.
 */
function mustSyncCommit({ log, membership, durableCommit }: Core, leader: LeaderState, index: number): boolean {
  const known = Math.max(log.committed, durableCommit);
  return leader.pendingConfIndex > known && listVoters(membership).length === 2 && log.hasConfChange(known, index);
}
