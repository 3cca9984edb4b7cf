import type { Core } from "./core.ts";
import { hex } from "./core.ts";
import { listVoters } from "./membership.ts";
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "./transitions.ts";
import { type Message, MessageType, noMember } from "./types.ts";

/**
 * Context of vote requests in a leadership transfer: voters grant them even if the old leader's lease has not expired.
 */
export const campaignTransfer: Buffer = Buffer.from("CampaignTransfer", "latin1");

/**
 * The context of the appliance's pre-vote requests. It announces that the sender withdraws its own campaign when it
 * grants a pre-vote to a member with a lower id. See `withdrawFor`.
 */
export const lowerIdFirst: Buffer = Buffer.from("LowerIdFirst", "latin1");

type CampaignKind = "preElection" | "election" | "transfer";

/** Starts a campaign if this member may lead. */
export function hup(core: Core, kind: CampaignKind): void {
  if (core.role.kind === "leader") return;
  if (!core.promotable) {
    core.info("cannot campaign: not a voter, or a snapshot is pending");
    return;
  }
  // A member that lags behind on configuration changes could win under a configuration that is no longer in effect.
  if (core.log.hasUnappliedConfChange()) {
    core.info("cannot campaign: a configuration change is committed but not applied");
    return;
  }
  campaign(core, kind);
}

function campaign(core: Core, kind: CampaignKind): void {
  const preElection = kind === "preElection";
  if (preElection) becomePreCandidate(core);
  else becomeCandidate(core);
  // The candidate may count its own vote before that vote is durable. The vote requests are sent only after the write,
  // so no other member's vote can arrive earlier.
  recordVote(core, core.id, true);
  if (core.role.kind !== (preElection ? "preCandidate" : "candidate")) return;
  for (const to of listVoters(core.membership)) {
    if (to === core.id) continue;
    core.send({
      type: preElection ? MessageType.preVote : MessageType.vote,
      to,
      term: preElection ? core.term + 1 : core.term,
      index: core.log.lastIndex,
      logTerm: core.log.lastTerm,
      context: contexts[kind],
    });
  }
}

const contexts = {
  preElection: lowerIdFirst,
  election: undefined,
  transfer: campaignTransfer,
} as const satisfies Record<CampaignKind, Buffer | undefined>;

/**
 * Prevents a split vote. It is called with each pre-vote request that this member grants.
 *
 * Two simultaneous pre-candidates would grant each other's pre-vote, and then each vote for itself. To avoid that, the
 * member with the higher id withdraws. If the sender does not follow this rule (see `lowerIdFirst`), this member
 * withdraws whatever its id. Withdrawing is safe: it changes neither term nor vote, as if all responses had been lost.
 */
export function withdrawFor(core: Core, { from, context }: Message): void {
  if (core.role.kind !== "preCandidate") return;
  const withdrawsItself = context?.equals(lowerIdFirst) === true;
  if (withdrawsItself && from > core.id) return;
  core.info("withdrew for another candidate", { candidate: hex(from) });
  becomeFollower(core, core.term, noMember);
}

/** Counts a member's vote in the current campaign and moves on if the campaign is won. */
export function recordVote(core: Core, from: bigint, granted: boolean): "lost" | "open" {
  const role = core.role;
  if (role.kind !== "candidate" && role.kind !== "preCandidate") return "open";
  if (!role.ballots.has(from)) role.ballots.set(from, granted);
  core.info(granted ? "received a vote" : "received a rejection", { from: hex(from), role: role.kind });
  const result = core.tally(role.ballots);
  if (result === "lost") return "lost";
  if (result === "won") {
    if (role.kind === "preCandidate") campaign(core, "election");
    else becomeLeader(core);
  }
  return "open";
}
