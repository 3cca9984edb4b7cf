// Carries out a plan of `decide`. The replacements are complete and durable before any of the member's files is moved.
import { formatHexId, isDiskFull } from "../../../platform/base/index.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { encodeV2State, loadMembership } from "../../../store/membership/index.ts";
import { restoreTerm } from "../../../store/wal/index.ts";
import type { MemberPlace } from "../options/member-deps.ts";
import { describeDamage, listAddresses } from "../repair/data-fault.ts";
import { describeFaults } from "../repair/describe-decision.ts";
import type { LogStep, Plan } from "../repair/facts.ts";
import type { Inspection } from "../repair/inspect-data.ts";
import { readLogAfter } from "../repair/inspect-log.ts";
import { compareEntries } from "../repair/positions.ts";
import { StoreFiles } from "../snapshots/store-files.ts";
import { type BuildDeps, fetchBackend, replayLog } from "./build-backend.ts";
import { finishReplacement } from "./finish-replacement.ts";
import { installFiles, removeBackendAside, removeStaged, stagingDirs } from "./install-files.ts";
import { continueAfter, toConfiguration } from "./log-and-store.ts";
import { createLog, withTermOf } from "./open-log.ts";

interface PlanDeps extends BuildDeps {
  readonly inspection: Inspection;
}

/** @returns the error if no replacement could be built. The member then has all the data that it had. */
export async function carryOut(plan: Plan, deps: PlanDeps): Promise<string | undefined> {
  const { repair, inspection, identity } = deps;
  const { disk, dirs, logger } = repair.deps;
  const cause = describeFaults(inspection);
  let failure: string | undefined;
  for (const from of plan.backend.kind === "fetch" ? plan.backend.from : [undefined]) {
    await removeStaged(disk, dirs);
    failure = await build(plan, { ...deps, from }).then(() => undefined, describeFailure);
    if (failure === undefined) break;
    logger.warn("failed to repair the member's data", { way: plan.backend.kind, error: failure });
  }
  if (failure !== undefined) return removeStaged(disk, dirs).then(() => failure);
  const isLogLost = plan.log.kind === "rewrite";
  const ids = { memberId: formatHexId(identity.memberId), clusterId: formatHexId(identity.clusterId) };
  await installFiles(repair, {
    cause,
    peers: listAddresses(inspection.others),
    discardsBackend: replacesBackend(plan),
    isDiverged: inspection.backend.kind === "diverged",
    isLogLost,
    identity: isLogLost ? ids : undefined,
  });
  return undefined;
}

function describeFailure(error: unknown): string {
  return isDiskFull(error) ? "the disk is full" : describeDamage(error);
}

function replacesBackend({ backend }: Plan): boolean {
  return backend.kind === "fetch" || backend.kind === "replay";
}

async function build(plan: Plan, deps: PlanDeps & { readonly from: MemberPlace | undefined }): Promise<void> {
  const { disk, dirs, clock, logger, openOffline } = deps.repair.deps;
  const { found } = deps.inspection;
  const step = plan.backend;
  const path = replacesBackend(plan) ? stagingDirs(dirs).store : dirs.store;
  for (const dir of [dirs.snap, path]) await disk.makeDirectory(dir);
  await makeNamesDurable(disk, path);
  if ((await disk.freeBytes(path)) < step.bytes) await removeBackendAside(disk, dirs);
  let backend = await openOffline(path);
  try {
    if (step.kind === "fetch") await fetchBackend(backend, { ...deps, from: deps.from!, indexMin: step.indexMin });
    if (found.kind === "usable") {
      const storeFiles = new StoreFiles(disk, { dir: dirs.snap, clock });
      if (step.kind === "keep")
        backend = await finishReplacement(found.snapshot, { backend, storeFiles, clock, logger });
      await replayLog(backend, { ...deps, lastIndex: found.begin });
    }
    await backend.commit({ sync: true });
    if (plan.log.kind === "rewrite") await rewriteLog(plan.log, { ...deps, backend });
  } finally {
    await backend.close();
  }
  await disk.syncDirectory(path);
}

/** Writes a WAL into the staging directories. It begins with a snapshot of the backend. */
async function rewriteLog(
  step: LogStep & { readonly kind: "rewrite" },
  { repair, identity, inspection, backend }: PlanDeps & { readonly backend: Backend },
): Promise<void> {
  const { disk, dirs, logger } = repair.deps;
  const start = backend.consistentIndex;
  const { entries } = await readLogAfter(start, repair.deps);
  const own = inspection.position!;
  const last = entries.at(-1) ?? start;
  // The plan relies either on the backend's index, or on the entries that the inspection could read.
  const hasLess = step.indexMin > 0 ? start.index < step.indexMin : compareEntries(last, own.last) < 0;
  if (hasLess) throw new Error("less of its data can be read than before");
  const known = withTermOf(last, inspection.hardState);
  const commit = Math.max(start.index, Math.min(own.commit.index, last.index));
  // A vote for itself keeps the member from voting for anybody else in this term.
  const hardState = {
    ...known,
    ...(step.term !== undefined && {
      term: Math.max(step.term, own.term, known.term, restoreTerm + 1),
      vote: identity.memberId,
    }),
    commit,
  };
  const staged = stagingDirs(dirs);
  await disk.makeDirectory(staged.snap);
  await makeNamesDurable(disk, staged.snap);
  const log = await createLog(
    { ...repair.deps, walDir: staged.wal, snapDir: staged.snap, onWrite: () => undefined },
    identity,
  );
  try {
    const membership = await loadMembership({ backend });
    const snapshot = {
      data: encodeV2State(membership),
      metadata: { ...start, confState: toConfiguration(membership.members()) },
    };
    if (start.index > 0) await continueAfter(log, { snapshot, hardState: { ...hardState, commit: start.index } });
    await log.wal.append({ entries, hardState });
    await log.wal.sync();
  } finally {
    await log.wal.close();
  }
  if (step.incomplete?.raisesRevision) await repair.journal.markLoss(hardState.term);
  if (step.incomplete !== undefined) await repair.journal.markIncomplete(hardState.term);
  logger.warn("rebuilt the WAL", {
    "last-index": last.index,
    term: hardState.term,
    "accepted-loss-after": step.incomplete?.acceptedIndex,
  });
}
