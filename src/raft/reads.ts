// Linearizable reads without a log entry (raft thesis 6.4): a leader records its commit index, makes sure that it still
// leads, and returns the index.

import type { Core, LeaderState } from "./core.ts";
import { broadcastHeartbeat } from "./heartbeat.ts";
import { pendingReadsMax } from "./limits.ts";
import { quorumVote } from "./quorum.ts";
import type { ConfirmedRead, ReadRequest } from "./read-only.ts";

/** Returns false if the request was dropped because too many are waiting. */
export function requestRead(core: Core, leader: LeaderState, request: ReadRequest): boolean {
  // Before its first commit a new leader does not know which entries its predecessors committed.
  if (!core.log.matches(core.log.committed, core.term)) {
    if (leader.pendingReads.length >= pendingReadsMax) return false;
    leader.pendingReads.push(request);
    return true;
  }
  return confirmRead(core, leader, request);
}

/** Continues the reads that waited for the first commit of the term. */
export function confirmPendingReads(core: Core, leader: LeaderState): void {
  if (leader.pendingReads.length === 0) return;
  const requests = leader.pendingReads;
  leader.pendingReads = [];
  for (const request of requests) confirmRead(core, leader, request);
}

/** A member acknowledged the heartbeat that carried `context`. */
export function acknowledgeReads(
  core: Core,
  leader: LeaderState,
  from: { readonly id: bigint; readonly context: Buffer },
): void {
  const confirmed = leader.readOnly.acknowledge(from.id, from.context, core.membership);
  for (const { request, index } of confirmed) respond(core, leader, { request, index });
}

/**
 * Returns the read index to the requester. A follower cannot serve the read until it knows that the index is committed,
 * so a broadcast is scheduled if it has not been sent that commit index yet.
 */
function respond(core: Core, leader: LeaderState, { request, index }: ConfirmedRead): void {
  core.respondToRead(request, index);
  const progress = leader.progress.get(request.from);
  if (progress === undefined || progress.sentCommit >= index) return;
  progress.awaitedCommit = Math.max(progress.awaitedCommit, index);
  leader.broadcastDue = true;
}

/**
 * The recipient of a response drops it if it has reached a later term, which replaces its acknowledgement of a
 * heartbeat (decision 0045).
 */
function isQuorumWith(core: Core, recipient: bigint): boolean {
  return quorumVote(core.membership, (id) => id === core.id || id === recipient || undefined) === "won";
}

/** See `RaftNode.readIndexFor`. */
export function readIndexFor(core: Core, recipient: bigint): number | undefined {
  const { log, role, term } = core;
  const isCurrent = role.kind === "leader" && log.matches(log.committed, term);
  return isCurrent && isQuorumWith(core, recipient) ? log.committed : undefined;
}

function confirmRead(core: Core, leader: LeaderState, request: ReadRequest): boolean {
  const index = core.log.committed;
  if (isQuorumWith(core, request.from)) {
    respond(core, leader, { request, index });
    return true;
  }
  if (leader.readOnly.size >= pendingReadsMax) return false;
  const context = leader.readOnly.add(request, index);
  acknowledgeReads(core, leader, { id: core.id, context });
  broadcastHeartbeat(core, leader, context);
  return true;
}
