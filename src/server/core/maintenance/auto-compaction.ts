import { type Clock, errorMessage, type Logger, type Timer } from "../../../platform/base/index.ts";
import type { CompactionPolicy } from "../options/member-options.ts";
import type { RevisionSamples, RevisionsFile } from "./revisions-file.ts";

/** Interval of revision mode (etcd: revInterval). */
const revisionCheckMs = 5 * 60_000;
/** Periodic mode compacts at least this often, however long the period (etcd: one hour). */
const periodicCheckMaxMs = 60 * 60_000;
/** Samples of the revision per check interval; the compacted revision is exact to one sample. */
const samplesPerCheck = 10;
/** A shorter period ends between any two restarts, so its samples are not saved. */
const savedPeriodMsMin = 10_000;
/** Of a period with more samples, only every n-th is saved. */
const savedSamplesMax = 1_024;

interface CompactionTarget {
  currentRevision(): number;
  /** Only the leader compacts; the others follow through the log. */
  isLeader(): boolean;
  /** Proposes a compaction; rejects if the proposal fails. */
  compact(revision: number): Promise<void>;
}

export interface AutoCompactor {
  stop(): void;
}

export function startAutoCompactor(policy: CompactionPolicy, deps: Deps): AutoCompactor {
  switch (policy.kind) {
    case "off":
      return { stop() {} };
    case "periodic":
      return every(deps.clock, sampleIntervalMs(policy.periodMs), periodicStep(policy, deps));
    case "revision":
      return every(deps.clock, revisionCheckMs, revisionStep(policy, deps));
  }
}

function sampleIntervalMs(periodMs: number): number {
  return Math.min(periodMs, periodicCheckMaxMs) / samplesPerCheck;
}

function every(clock: Clock, intervalMs: number, step: () => Promise<void>): AutoCompactor {
  let timer: Timer;
  let stopped = false;
  const arm = (): void => {
    timer = clock.after(intervalMs, () => {
      void step().then(() => {
        if (!stopped) arm();
      });
    });
  };
  arm();
  return {
    stop() {
      stopped = true;
      timer.cancel();
    },
  };
}

interface Deps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly target: CompactionTarget;
  /** Without it, each start begins the period again. */
  readonly revisionsFile?: RevisionsFile | undefined;
}

function periodicStep(policy: { readonly periodMs: number }, deps: Deps): () => Promise<void> {
  const { clock, logger, target } = deps;
  const file = policy.periodMs < savedPeriodMsMin ? undefined : deps.revisionsFile;
  const intervalMs = sampleIntervalMs(policy.periodMs);
  const samplesMax = Math.ceil(policy.periodMs / intervalMs);
  const samples = expandSamples(file?.restored ?? [], { intervalMs, samplesMax });
  if (samples.length === 0) samples.push(target.currentRevision());
  let lastCompactedMs = clock.monotonicMs() - (samples.length - 1) * intervalMs;
  let lastRevision = 0;
  let waitMs = policy.periodMs;
  return async () => {
    const oldest = samples[0]!;
    const nowMs = clock.monotonicMs();
    if (target.isLeader() && nowMs - lastCompactedMs >= waitMs && oldest !== lastRevision) {
      if (await tryCompact(oldest, { logger, target })) {
        lastCompactedMs = nowMs;
        lastRevision = oldest;
        waitMs = Math.min(policy.periodMs, periodicCheckMaxMs);
      }
    }
    samples.push(target.currentRevision());
    const dropped = samples.length > samplesMax ? samples.shift() : undefined;
    // Nothing was written for a whole period, so the file is up to date.
    if (dropped === samples.at(-1)) return;
    await file?.save(thinSamples(samples, intervalMs)).catch((error: unknown) => {
      logger.warn("failed to save the revisions for auto compaction", { error: errorMessage(error) });
    });
  };
}

function thinSamples(samples: readonly number[], intervalMs: number): RevisionSamples {
  const stride = Math.ceil(samples.length / savedSamplesMax);
  const last = samples.length - 1;
  return samples.flatMap((revision, at) =>
    at % stride === 0 || at === last ? [[(last - at) * intervalMs, revision] as const] : [],
  );
}

/** One revision for each interval, which is at least as old as its position says. The period may have changed. */
function expandSamples(
  saved: RevisionSamples,
  { intervalMs, samplesMax }: { readonly intervalMs: number; readonly samplesMax: number },
): number[] {
  const newestFirst: number[] = [];
  for (const [ageMs, revision] of saved.toReversed()) {
    while (newestFirst.length < samplesMax && newestFirst.length * intervalMs <= ageMs) newestFirst.push(revision);
  }
  return newestFirst.reverse();
}

function revisionStep(policy: { readonly revisions: number }, { logger, target }: Deps): () => Promise<void> {
  let lastRevision = 0;
  return async () => {
    const revision = target.currentRevision() - policy.revisions;
    if (!target.isLeader() || revision <= 0 || revision === lastRevision) return;
    if (await tryCompact(revision, { logger, target })) lastRevision = revision;
  };
}

/** A revision that was compacted meanwhile counts as done; any other error is retried at the next step. */
async function tryCompact(revision: number, { logger, target }: Pick<Deps, "logger" | "target">): Promise<boolean> {
  try {
    await target.compact(revision);
    logger.info("completed auto compaction", { revision });
    return true;
  } catch (error) {
    const reason = errorMessage(error);
    if (reason.includes("has been compacted")) return true;
    logger.warn("failed auto compaction", { revision, error: reason });
    return false;
  }
}
