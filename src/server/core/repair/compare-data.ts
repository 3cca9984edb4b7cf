// Each member judges only its own data, so that no member, not even a leader, can make another one discard any.

import { compareHashes } from "../../../platform/base/index.ts";
import type { ClusterMember } from "../../../store/membership/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import type { DataReport } from "../../peer/index.ts";
import { hashAt } from "./data-report.ts";
import { fetchHashes, findMajority, formatNames, type Surveyor, surveyMembers } from "./survey.ts";

export type Comparison =
  /** A majority has the same data. */
  | { readonly kind: "confirmed" }
  /** Too few members could be compared. */
  | { readonly kind: "unknown" }
  /**
   * The data has "diverged" if a majority agrees on different data. It is "disputed" if some member has different data
   * and no majority agrees.
   */
  | { readonly kind: "diverged" | "disputed"; readonly detail: string };

interface ComparisonDeps extends Surveyor {
  readonly state: { readonly store: Store };
  /** Resolves once this member has applied everything committed at the time of the call. */
  catchUp(): Promise<void>;
  /** Resolves once this member has applied a new entry without effect. */
  writeEntry(): Promise<unknown>;
}

/** @throws {EtcdError} without a quorum, or if this member cannot follow the leader */
export async function compareData(members: readonly ClusterMember[], deps: ComparisonDeps): Promise<Comparison> {
  const { store } = deps.state;
  const { currentRevision: revision, compactRevision } = store;
  const survey = await surveyMembers(members, deps);
  if (survey === "mixed" || survey.own === undefined) return { kind: "unknown" };
  const ownVotes = survey.own.isLearner ? 0 : 1;
  if (ownVotes >= survey.quorum) return { kind: "confirmed" };
  const usable = survey.respondents.filter(({ report }) => !report.isDamaged);
  if (usable.length === 0) return { kind: "unknown" };
  await deps.catchUp();
  // Reports are linearizable, so their revisions must lie between this member's revisions before the survey and after
  // catching up. This check finds a missing or extra write at the end of the history, which a hash at a common revision
  // would not cover.
  const isInStep = (report: DataReport): boolean =>
    isBetween(report.revision, [revision, store.currentRevision]) &&
    isBetween(report.compactRevision, [compactRevision, store.compactRevision]);
  const inStep = usable.filter(({ report }) => isInStep(report));
  const hashRevision = store.currentRevision;
  const [own, hashes] = await Promise.all([
    hashAt(store, hashRevision),
    fetchHashes(inStep, { ...deps, hashRevision }),
  ]);
  // A snapshot from the leader has replaced what was compared.
  if (store !== deps.state.store) return { kind: "unknown" };
  const results = usable.map((one) =>
    inStep.includes(one) ? compareHashes(own, hashes[inStep.indexOf(one)]) : "different",
  );
  if (ownVotes + results.filter((result) => result === "same").length >= survey.quorum) return { kind: "confirmed" };
  const differing = usable.filter((_, at) => results[at] === "different");
  const majority = await findMajority({ ...survey, respondents: differing }, deps);
  const detail = `its keys differ from those of ${formatNames(differing.map(({ member }) => member))}`;
  if (typeof majority !== "string") {
    // A member that is ahead of a reverted majority differs too, but must keep its data. It cannot apply a new entry.
    await deps.writeEntry();
    return { kind: "diverged", detail: `${detail} at revision ${hashRevision}` };
  }
  if (differing.length === 0 || majority === "unknown" || results.includes("unknown")) return { kind: "unknown" };
  return { kind: "disputed", detail: `${detail}, and no majority agrees` };
}

function isBetween(value: number, [min, max]: readonly [number, number]): boolean {
  return value >= min && value <= max;
}
