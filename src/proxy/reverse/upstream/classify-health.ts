// Which members can serve, from what they report about themselves.
import { upstreamLimits } from "../limits.ts";

/** A member's response to a probe. */
export interface MemberReport {
  /** 0 if the member knows no leader. */
  readonly leader: bigint;
  readonly memberId: bigint;
  readonly isLearner: boolean;
  /** Log indexes. */
  readonly committed: number;
  readonly applied: number;
}

/**
 * "fit": serves everything. "behind" and "leaderless": used only as a fallback. "unfit": cannot serve clients. A member
 * that does not report its status is "fit".
 */
export type Health = "fit" | "behind" | "leaderless" | "unfit";

/** @param expected - Log index that the cluster had reached before the member was probed. */
export function classifyHealth(report: MemberReport, expected: number): Health {
  if (report.isLearner) return "unfit";
  if (report.leader === 0n) return "leaderless";
  const reached = report.applied + upstreamLimits.behindEntriesMax;
  return reached < report.committed || reached < expected ? "behind" : "fit";
}

const order: readonly Health[] = ["fit", "behind", "leaderless"];

interface Candidate {
  readonly health: Health;
  /** See `rateImpairment`. @default 0 */
  readonly impairment?: number;
  readonly openStreams: number;
}

/** Picks the healthiest candidate, then the one with the fewest streams. Ties are broken round-robin. */
export function choose<C extends Candidate>(candidates: readonly C[], turn: number): C | undefined {
  let best: C | undefined;
  for (let n = 0; n < candidates.length; n++) {
    const candidate = candidates[(turn + n) % candidates.length]!;
    if (candidate.health === "unfit") continue;
    if (best === undefined || isBetter(candidate, best)) best = candidate;
  }
  return best;
}

function isBetter(one: Candidate, other: Candidate): boolean {
  const difference =
    order.indexOf(one.health) - order.indexOf(other.health) || (one.impairment ?? 0) - (other.impairment ?? 0);
  return difference < 0 || (difference === 0 && one.openStreams < other.openStreams);
}
