import { recordVote } from "./campaign.ts";
import type { CampaignState, Core } from "./core.ts";
import { handleLeaderMessage } from "./follower.ts";
import { becomeFollower } from "./transitions.ts";
import { type Message, MessageType, noMember } from "./types.ts";

/** Handles a message of this term as candidate or pre-candidate. */
export function stepCandidate(core: Core, campaign: CampaignState, message: Message): void {
  const awaited = campaign.kind === "preCandidate" ? MessageType.preVoteResp : MessageType.voteResp;
  switch (message.type) {
    case MessageType.app:
    case MessageType.heartbeat:
    case MessageType.snap:
      // Another member was elected in this term.
      becomeFollower(core, message.term, message.from);
      handleLeaderMessage(core, message);
      return;
    case awaited:
      core.lossTerm = Math.max(core.lossTerm, message.logTerm);
      if (recordVote(core, message.from, !message.reject) === "lost") {
        becomeFollower(core, core.term, noMember);
      }
  }
}
