// All changes of role or term (raft paper, figure 4).

import { assert } from "../platform/base/index.ts";
import type { Core, LeaderState } from "./core.ts";
import { hex } from "./core.ts";
import { listMembers } from "./membership.ts";
import { Progress } from "./progress.ts";
import { ReadOnlyQueue } from "./read-only.ts";
import { EntryType, emptyData, noMember } from "./types.ts";

/** Enters `term` if it is newer, forgetting the vote, and restarts all timers. */
function reset(core: Core, term: number): void {
  assert(term >= core.term, "the term never decreases");
  if (term !== core.term) {
    core.term = term;
    core.vote = noMember;
  }
  core.electionElapsed = 0;
  core.heartbeatElapsed = 0;
  core.drawElectionTimeout();
}

export function becomeFollower(core: Core, term: number, leader: bigint): void {
  reset(core, term);
  core.role = { kind: "follower", leader };
  core.info("became follower", { leader: hex(leader) });
}

/** Changes neither term nor vote: a pre-candidate that fails leaves no trace (raft thesis 9.6). */
export function becomePreCandidate(core: Core): void {
  assert(core.role.kind !== "leader", "a leader does not campaign");
  core.role = { kind: "preCandidate", ballots: new Map() };
  core.info("became pre-candidate");
}

export function becomeCandidate(core: Core): void {
  assert(core.role.kind !== "leader", "a leader does not campaign");
  reset(core, core.term + 1);
  core.vote = core.id;
  core.role = { kind: "candidate", ballots: new Map() };
  core.info("became candidate");
}

/**
 * Makes an elected candidate the leader, and appends an entry, normally an empty one. A leader learns which earlier
 * entries are committed only by committing an entry of its own term (raft paper 5.4.2 and 8).
 */
export function becomeLeader(core: Core): void {
  assert(core.role.kind === "candidate", "only an elected candidate leads");
  reset(core, core.term);
  const leader: LeaderState = {
    kind: "leader",
    progress: new Map(),
    readOnly: new ReadOnlyQueue(),
    pendingReads: [],
    transferee: noMember,
    // Any unapplied entry may be a configuration change: waiting for all of them is safe, and cheaper than looking.
    pendingConfIndex: core.log.lastIndex,
    uncommittedBytes: 0,
    broadcastDue: true,
    commitDue: false,
    commitOwed: false,
  };
  const next = core.log.lastIndex + 1;
  for (const id of listMembers(core.membership)) {
    const progress = new Progress(next, core.settings);
    if (id === core.id) {
      progress.maybeUpdate(core.log.durable);
      progress.becomeReplicate();
      progress.recentActive = true;
    }
    leader.progress.set(id, progress);
  }
  core.role = leader;
  const data = core.log.lastTerm < core.lossTerm ? core.settings.dataAfterLoss : emptyData;
  leader.uncommittedBytes = data.length;
  core.log.push({ term: core.term, index: next, type: EntryType.normal, data });
  core.info("became leader", { lastIndex: next });
}
