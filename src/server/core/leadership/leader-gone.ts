import type { Clock, Logger, Timer } from "../../../platform/base/index.ts";
import type { RaftNode } from "../../../raft/index.ts";

interface LeaderGoneDeps {
  readonly raft: Pick<RaftNode, "id" | "role" | "term" | "leader" | "confState" | "forgetLeader" | "campaign">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly preVote: boolean;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /** Wakes the raft loop. */
  poke(): void;
}

/**
 * Attempts in a member's first time slot, with exponential backoff: the others may learn of the loss a little later.
 */
const firstSlotAttempts = 4;
/**
 * The delay before the first retry, as a fraction of a time slot. It keeps all attempts in the first half of the slot,
 * so that their responses arrive before the slot ends.
 */
const firstPause = 1 / 16;

interface CampaignSchedule {
  /** This member's position in the order of time slots, from 0. */
  readonly rank: number;
  readonly members: number;
  readonly turnMs: number;
  readonly lastMs: number;
}

type Attempt = { readonly kind: "asked" } | { readonly kind: "waiting"; readonly untilMs: number };

/**
 * Elects a new leader when the process of the old one is known to have exited, without waiting for the election
 * timeout. The remaining voters campaign in time slots, in order of their ids, to avoid split votes: a slot is a
 * heartbeat interval, which should be about a round trip. Pre-votes first check whether an election could be won: a
 * leader that a quorum still hears is never disturbed. The election timeout keeps running, and decides if all this
 * fails.
 */
export class LeaderGone {
  readonly #deps: LeaderGoneDeps;
  #timer: Timer | undefined;
  #attempt: Attempt = { kind: "waiting", untilMs: 0 };

  constructor(deps: LeaderGoneDeps) {
    this.#deps = deps;
  }

  /** The process of member `id` has exited. */
  gone(id: bigint): void {
    const { raft, logger, preVote } = this.#deps;
    // Without pre-votes, a false positive would depose a working leader.
    if (!preVote || raft.role !== "follower" || raft.leader !== id) return;
    // Members that remember a recently heard leader reject all vote requests.
    raft.forgetLeader();
    this.#deps.poke();
    const { voters, votersOutgoing } = raft.confState();
    const left = [...new Set([...voters, ...votersOutgoing])].filter((voter) => voter !== id);
    const rank = left.filter((voter) => voter < raft.id).length;
    const fields = { leader: id.toString(16), term: raft.term };
    if (!left.includes(raft.id)) {
      logger.info("the leader is gone: the voters elect another one", fields);
      return;
    }
    logger.info("the leader is gone: electing another one before the election timeout", { ...fields, rank });
    const { heartbeatIntervalMs: turnMs, electionTimeoutMs } = this.#deps;
    // After an election timeout, even a member that did not detect the exit grants votes. The attempts continue until
    // every member has had one more slot after that.
    const lastMs = electionTimeoutMs + left.length * turnMs;
    this.stop();
    this.#attempt = { kind: "waiting", untilMs: 0 };
    this.#scheduleCampaign(campaignTimes({ rank, members: left.length, turnMs, lastMs }), raft.term);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #scheduleCampaign(times: Iterator<number>, term: number, nowMs = 0): void {
    const { value: nextMs, done } = times.next();
    if (done === true) return;
    const { raft, clock } = this.#deps;
    this.#timer = clock.after(nextMs - nowMs, () => {
      const mayCampaign = raft.role === "follower" || raft.role === "preCandidate";
      if (!mayCampaign || raft.leader !== 0n || raft.term !== term) return;
      this.#campaign(nextMs);
      this.#scheduleCampaign(times, term, nextMs);
    });
  }

  #campaign(nowMs: number): void {
    const { raft, poke, heartbeatIntervalMs: turnMs } = this.#deps;
    // This member is a follower again, for example because it withdrew for another member. It pauses for one slot, as
    // late responses to its earlier requests could otherwise make both members candidates.
    if (this.#attempt.kind === "asked" && raft.role === "follower") {
      this.#attempt = { kind: "waiting", untilMs: nowMs + turnMs };
    }
    if (this.#attempt.kind === "waiting" && nowMs < this.#attempt.untilMs) return;
    this.#attempt = { kind: "asked" };
    raft.campaign();
    poke();
  }
}

/** When a member campaigns, in milliseconds after it learned of the loss. */
function* campaignTimes({ rank, members, turnMs, lastMs }: CampaignSchedule): Generator<number, undefined> {
  const firstMs = rank * turnMs;
  for (let attempt = 0; attempt < firstSlotAttempts; attempt++)
    yield firstMs + (2 ** attempt - 1) * firstPause * turnMs;
  const roundMs = members * turnMs;
  for (let ms = firstMs + roundMs; ms <= lastMs; ms += roundMs) yield ms;
}
