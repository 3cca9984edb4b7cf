// Which members can serve, from what they report about themselves.
import { memberLimits } from "../limits.ts";

/** A member's response to a probe. */
export interface MemberReport {
  /** 0 if the member knows no leader. */
  readonly leader: bigint;
  readonly memberId: bigint;
  readonly isLearner: boolean;
  /** Log indexes. */
  readonly committed: number;
  readonly applied: number;
  readonly revision?: number;
  /** For these, see `ClusterReport`. */
  readonly isStalled?: boolean;
  readonly isAuthEnabled?: boolean;
  readonly compactRevision?: number;
  readonly impairment?: number;
  readonly alarms?: readonly string[];
  readonly trustDigest?: string;
}

/**
 * From the best to the worst. "fit" serves everything, and "unfit" nothing. The others are used only as a fallback. A
 * member that does not report its status is "fit".
 */
const order = ["fit", "behind", "leaderless", "silent", "learner", "unfit"] as const;
export type Health = (typeof order)[number];

/** @param expected - Log index that the cluster had reached before the member was probed. */
export function classifyHealth(report: MemberReport, expected: number): Health {
  if (report.isLearner) return "learner";
  if (report.leader === 0n) return "leaderless";
  const reached = report.applied + memberLimits.behindEntriesMax;
  return report.isStalled === true || reached < report.committed || reached < expected ? "behind" : "fit";
}

interface Candidate {
  readonly health: Health;
  /** See `rateImpairment`. */
  readonly impairment: number;
  readonly roundTripMs: number;
  readonly openStreams: number;
  /** Random, and constant within one proxy. So its clients share a member, while a fleet spreads over all. */
  readonly tieBreaker: number;
}

type Condition = Pick<Candidate, "health" | "impairment">;

/**
 * A member with a slow disk may be the next to lag, so it is better only than one that has lagged for a long time.
 * @param than.unchangedMs - For how long it has been in this condition.
 */
export function isClearlyBetter(other: Condition, than: Condition & { readonly unchangedMs: number }): boolean {
  if (other.health !== "fit") return false;
  if (other.impairment < than.impairment) return true;
  if (than.health !== "behind") return than.health !== "fit";
  return other.impairment === 0 || than.unchangedMs >= memberLimits.worseMs.slowDisk;
}

/** Picks among the healthiest candidates one that is near. */
export function choose<C extends Candidate>(candidates: readonly C[]): C | undefined {
  const usable = candidates.filter(({ health }) => health !== "unfit");
  const healthy = keepLowest(
    keepLowest(usable, ({ health }) => order.indexOf(health)),
    ({ impairment }) => impairment,
  );
  const nearMs = 2 * Math.min(...healthy.map(({ roundTripMs }) => roundTripMs)) + memberLimits.nearMs;
  const near = healthy.filter(({ roundTripMs }) => roundTripMs <= nearMs);
  return keepLowest(near, (one) => Math.floor(one.openStreams / memberLimits.spillStreams) + one.tieBreaker)[0];
}

function keepLowest<C>(candidates: readonly C[], rate: (candidate: C) => number): C[] {
  const lowest = Math.min(...candidates.map(rate));
  return candidates.filter((candidate) => rate(candidate) === lowest);
}
