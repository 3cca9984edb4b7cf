// Carries out a plan of `decide`. The replacements are complete and durable before any of the member's files is moved.
import { type Disk, isDiskFull, removeTree } from "../../../platform/base/index.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import { type Backend, listAsidePaths } from "../../../store/backend/index.ts";
import type { MemberState } from "../../../store/datadir/state/index.ts";
import { encodeV2State, loadMembership } from "../../../store/membership/index.ts";
import { removeLogAside, restoreTerm } from "../../../store/wal/index.ts";
import type { MemberDirs, MemberPlace } from "../options/member-deps.ts";
import { describeDamage, listAddresses } from "../repair/data-fault.ts";
import { describeFaults } from "../repair/describe-decision.ts";
import type { LogStep, Plan } from "../repair/facts.ts";
import type { Inspection } from "../repair/inspect-data.ts";
import { readLogAfter } from "../repair/inspect-log.ts";
import { compareEntries } from "../repair/positions.ts";
import { removeStaged, stagingDirs } from "../repair/staged-files.ts";
import { StoreFiles } from "../snapshots/store-files.ts";
import { type BuildDeps, fetchBackend, replayLog } from "./build-backend.ts";
import { finishReplacement } from "./finish-replacement.ts";
import { continueAfter, toConfiguration } from "./log-and-store.ts";
import { createLog, withTermOf } from "./open-log.ts";

interface PlanDeps extends BuildDeps {
  readonly inspection: Inspection;
}

/** @returns the error if no replacement could be built. The member then has all the data that it had. */
export async function carryOut(plan: Plan, deps: PlanDeps): Promise<string | undefined> {
  const { repair, inspection } = deps;
  const { disk, dirs, logger } = repair.deps;
  const [discardsBackend, isLogLost] = [replacesBackend(plan), plan.log.kind === "rewrite"];
  let failure: string | undefined;
  for (const from of plan.backend.kind === "fetch" ? plan.backend.from : [undefined]) {
    await removeStaged(disk, dirs);
    const built = await build(plan, { ...deps, from }).catch(describeFailure);
    if (typeof built !== "string") {
      if (discardsBackend) await removeBackendAside(disk, dirs);
      if (isLogLost) await removeLogAside(disk, dirs);
      const fault = { cause: describeFaults(inspection), peers: listAddresses(inspection.others) };
      await repair.record.install({ ...fault, discardsBackend, isLogLost }, built ?? repair.record.state.rebuilt);
      return undefined;
    }
    failure = built;
    logger.warn("failed to repair the member's data", { way: plan.backend.kind, error: failure });
  }
  await removeStaged(disk, dirs);
  return failure;
}

/** Removes the backend that the previous repair has replaced. */
async function removeBackendAside(disk: Disk, { store }: MemberDirs): Promise<void> {
  for (const path of listAsidePaths(store)) await removeTree(disk, path);
}

function describeFailure(error: unknown): string {
  return isDiskFull(error) ? "the disk is full" : describeDamage(error);
}

function replacesBackend({ backend }: Plan): boolean {
  return backend.kind === "fetch" || backend.kind === "replay";
}

/** @returns what to record if the new WAL may lack acknowledged entries */
async function build(
  plan: Plan,
  deps: PlanDeps & { readonly from: MemberPlace | undefined },
): Promise<MemberState["rebuilt"]> {
  const { disk, dirs, clock, logger, openOffline } = deps.repair.deps;
  const { found } = deps.inspection;
  const step = plan.backend;
  const path = replacesBackend(plan) ? stagingDirs(dirs).store : dirs.store;
  for (const dir of [dirs.snap, path]) await disk.makeDirectory(dir);
  await makeNamesDurable(disk, path);
  if ((await disk.freeBytes(path)) < step.bytes) await removeBackendAside(disk, dirs);
  let backend = await openOffline(path);
  let rebuilt: MemberState["rebuilt"];
  try {
    if (step.kind === "fetch") await fetchBackend(backend, { ...deps, from: deps.from!, indexMin: step.indexMin });
    if (found.kind === "usable") {
      const storeFiles = new StoreFiles(disk, { dir: dirs.snap, clock });
      if (step.kind === "keep")
        backend = await finishReplacement(found.snapshot, { backend, storeFiles, clock, logger });
      await replayLog(backend, { ...deps, lastIndex: found.begin });
    }
    await backend.commit({ sync: true });
    if (plan.log.kind === "rewrite") rebuilt = await rewriteLog(plan.log, { ...deps, backend });
  } finally {
    await backend.close();
  }
  await disk.syncDirectory(path);
  return rebuilt;
}

/** Writes a WAL into the staging directories. It begins with a snapshot of the backend. */
async function rewriteLog(
  step: LogStep & { readonly kind: "rewrite" },
  { repair, identity, inspection, backend }: PlanDeps & { readonly backend: Backend },
): Promise<MemberState["rebuilt"]> {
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
  logger.warn("rebuilt the WAL", {
    "last-index": last.index,
    term: hardState.term,
    "accepted-loss-after": step.incomplete?.acceptedIndex,
  });
  const lossTerm = step.incomplete?.raisesRevision ? hardState.term : (repair.record.state.rebuilt?.lossTerm ?? 0);
  return step.incomplete && { term: hardState.term, lossTerm };
}
