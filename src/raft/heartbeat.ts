import type { Core, LeaderState } from "./core.ts";
import { MessageType } from "./types.ts";

/**
 * Heartbeats carry the commit index, capped at the follower's match index, and the context of a pending read. `reject`
 * tells a follower that it has committed entries beyond the leader's log. Upstream ignores that field.
 */
export function broadcastHeartbeat(core: Core, leader: LeaderState, context: Buffer | undefined): void {
  let replicated = core.log.committed;
  for (const { match } of leader.progress.values()) replicated = Math.min(replicated, match);
  core.replicatedIndex = replicated;
  const index = core.settings.sendsReplicatedIndex ? replicated : 0;
  for (const [to, progress] of leader.progress) {
    if (to === core.id) continue;
    const commit = Math.min(progress.match, core.log.committed);
    progress.sentCommit = Math.max(progress.sentCommit, commit);
    core.send({ type: MessageType.heartbeat, to, index, commit, context, reject: progress.isAhead });
    progress.isAhead = false;
  }
}
