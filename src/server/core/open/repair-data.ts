// Makes a data directory fit for a start: inspects it, decides, and acts, until there is nothing left to do.
import { parseHexId, sleep } from "../../../platform/base/index.ts";
import { listAcceptedLosses } from "../../../store/datadir/state/index.ts";
import type { ClusterMember } from "../../../store/membership/index.ts";
import type { DataFault } from "../repair/data-fault.ts";
import { decide } from "../repair/decide.ts";
import { type DataStatus, describeFaults, describeObstacle } from "../repair/describe-decision.ts";
import type { ClusterFacts, Decision, Facts } from "../repair/facts.ts";
import { findRepairSpace, type Inspection, inspectData } from "../repair/inspect-data.ts";
import type { FoundLog } from "../repair/inspect-log.ts";
import { attemptPauseMsMax, pausePerAttempt, remedyDelayMs, retryMsMin, startRetryMsMax } from "../repair/limits.ts";
import { intact, type Repair } from "../repair/repair.ts";
import { surveyCluster } from "../repair/survey-cluster.ts";
import type { BuildDeps } from "./build-backend.ts";
import { carryOut } from "./carry-out.ts";
import { StartError } from "./start-error.ts";

interface RepairDataDeps extends Omit<BuildDeps, "identity"> {
  readonly fault: DataFault | undefined;
  readonly expected: readonly ClusterMember[];
}

/**
 * An inspection may read all files, and a plan that fails may fill the disk. So their results are reused for a while,
 * and only the cheap facts are renewed for each decision.
 */
interface Round {
  readonly inspection: Inspection;
  readonly forcedBy: Facts["forcedBy"];
  failures: Facts["failures"];
  untilMs: number;
}

/**
 * Waits for as long as a repair needs other members or an operator. The process keeps running meanwhile, so that
 * doctor, Prometheus and the other members can query it.
 * @returns the WAL as it was last inspected
 * @throws {StartError} if the start is refused
 */
export async function repairData(deps: RepairDataDeps): Promise<FoundLog> {
  const { repair } = deps;
  const { clock } = repair.deps;
  let { fault } = deps;
  if (fault !== undefined) await recordFault(repair, fault);
  let waiting = { remedy: "", sinceMs: 0 };
  let round: Round | undefined;
  for (;;) {
    if (round === undefined || clock.monotonicMs() >= round.untilMs) round = await beginRound({ ...deps, fault });
    const { inspection } = round;
    const decision = await attempt(round, deps);
    if (decision.kind === "repair") {
      [round, fault] = [undefined, undefined];
      continue;
    }
    const status = decision.kind === "start" ? intact : describeObstacle(decision, { ...repair.deps, ...inspection });
    if (decision.kind === "refuse") throw new StartError(formatRefusal(status), status.action);
    if (decision.kind !== "wait") {
      repair.report(status);
      return inspection.found;
    }
    if (status.remedy !== waiting.remedy) waiting = { remedy: status.remedy, sinceMs: clock.monotonicMs() };
    const waitedMs = clock.monotonicMs() - waiting.sinceMs;
    const isEarly = status.state === "repairing" && waitedMs < remedyDelayMs;
    repair.delay(isEarly ? { state: status.state, detail: status.detail, remedy: "" } : status);
    await sleep(clock, Math.min(retryMsMin + waitedMs, startRetryMsMax));
  }
}

async function beginRound(deps: RepairDataDeps): Promise<Round> {
  const { record, deps: place } = deps.repair;
  const startMs = place.clock.monotonicMs();
  await record.load();
  const recovers = deps.options.recovery !== undefined && record.state.recovery !== undefined;
  const forcedBy = deps.options.forceNewCluster !== undefined ? "flag" : recovers ? "recovery" : undefined;
  // A forced start chooses this member's history.
  if (forcedBy !== undefined && record.state.pending?.kind === "conflict") await record.endConflict();
  const inspection = await inspectData({ ...place, ...deps, record, forcedBy });
  return { inspection, forcedBy, failures: {}, untilMs: findRepeatTime(startMs, place.clock.monotonicMs()) };
}

function findRepeatTime(startMs: number, nowMs: number): number {
  return nowMs + Math.min(pausePerAttempt * (nowMs - startMs), attemptPauseMsMax);
}

function formatRefusal({ detail, remedy }: DataStatus): string {
  return `${detail.startsWith("Cannot ") ? "" : "Cannot start: "}${detail}; ${remedy}`;
}

/** Damage is not recorded: each start verifies it again, and so withdraws a wrong verdict. */
async function recordFault(repair: Repair, { kind, cause, peers }: DataFault): Promise<void> {
  if (kind !== "conflict") repair.delay({ state: "repairing", detail: `repairing its data: ${cause}`, remedy: "" });
  if (kind === "damaged") return;
  await repair.record.load();
  const note = { cause, peers };
  await repair.record.setPending(kind === "diverged" ? { kind: "backend", backend: kind, ...note } : { kind, ...note });
}

/** Decides, and carries out plans until one succeeds or there is none left. */
async function attempt(round: Round, deps: RepairDataDeps): Promise<Exclude<Decision, { readonly kind: "survey" }>> {
  const { repair, fault } = deps;
  const { forcedBy } = round;
  const { clock, sources } = repair.deps;
  const inspection = await withRemedies(round.inspection, repair);
  const { position, isLearner } = inspection;
  const decideWith = (cluster: ClusterFacts | undefined): Decision =>
    decide({ ...inspection, ...repair.policy, forcedBy, isRunning: false, failures: round.failures, cluster });
  repair.position = position;
  for (let cluster: ClusterFacts | undefined; ;) {
    const decision = decideWith(cluster);
    repair.replayFailure = round.failures.local;
    if (decision.kind !== "survey" && decision.kind !== "repair") return decision;
    if (repair.isIntact || decision.kind === "repair") {
      repair.delay({ state: "repairing", detail: `repairing its data: ${describeFaults(inspection)}`, remedy: "" });
    }
    if (decision.kind === "survey") {
      const addresses = repair.record.state.pending?.peers ?? fault?.peers ?? [];
      const needsHashes = (assumed: ClusterFacts): boolean => decideWith(assumed).kind === "repair";
      // Damage to both the WAL and the backend can hide every member that is still in the cluster.
      const mayLackMembers = inspection.log.kind === "damaged" && inspection.backend.kind !== "intact";
      const configured = mayLackMembers ? deps.expected.filter(({ name }) => name !== repair.deps.name) : [];
      cluster = await surveyCluster(inspection, { sources, isLearner, needsHashes, addresses, configured });
      continue;
    }
    const clusterId = parseHexId(position!.clusterId ?? "") ?? cluster!.clusterId!;
    const identity = { memberId: parseHexId(position!.memberId)!, clusterId };
    const startMs = clock.monotonicMs();
    const failure = await carryOut(decision, { ...deps, inspection, identity });
    if (failure === undefined) return decision;
    round.failures = { ...round.failures, [decision.backend.kind === "fetch" ? "fetch" : "local"]: failure };
    round.untilMs = findRepeatTime(startMs, clock.monotonicMs());
  }
}

/** Adds what an operator may have done since the inspection. */
async function withRemedies(inspection: Inspection, repair: Repair): Promise<Inspection> {
  const { position } = inspection;
  const { record, deps } = repair;
  const acceptedIndexes = await listAcceptedLosses(deps.disk, record.dir);
  repair.acceptedIndexes = acceptedIndexes;
  if (position === undefined) return inspection;
  return { ...inspection, position: { ...position, acceptedIndexes }, freeBytes: await findRepairSpace(deps) };
}
