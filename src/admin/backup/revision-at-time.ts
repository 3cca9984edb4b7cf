// Finds the revision that the cluster had at a given time. The changes are recorded in revision order, but their
// timestamps come from a clock that may have jumped. Every place where the timestamps cross the given time is therefore
// a candidate, and an ambiguous result is an error.
import { join } from "node:path";
import { type Backup, isInOrder, nameStepMs, parseBackups } from "./backup-directory.ts";
import { backupStem, type ChangeFileName, decodeFrame, parseChangeFileName, readBlocks } from "./change-file.ts";
import { clockErrorMsMax } from "./limits.ts";

/** A clock that is set back by at most this much is treated as if it had stood still. */
const setBackMsMax = 2_000;

export function formatTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.000Z$/, "Z");
}

interface Gap {
  readonly from: number;
  readonly to: number;
  readonly lastMs: number | undefined;
  readonly atMs: number;
}

export function formatGap({ from, to, lastMs, atMs }: Gap): string {
  const which = from === to ? `revision ${from} was` : `revisions ${from} to ${to} were`;
  const since = lastMs === undefined ? "before" : `between ${formatTime(lastMs)} and`;
  return `${which} not recorded, ${since} ${formatTime(atMs)}`;
}

/**
 * Returns the stems of the backups whose change files may cover this time. The times in the backups' names narrow the
 * search. A time is not trusted if it is in the future, or was adjusted to sort just after the previous backup.
 */
export function selectTimeWindow(names: readonly string[], atMs: number): Set<string> {
  const backups = listDated(names);
  const at = backups.findLastIndex(({ takenAtMs, isMoved }) => takenAtMs <= atMs && !isMoved);
  const later = backups.filter(({ takenAtMs }) => takenAtMs > atMs);
  const isOpenEnded = later.some(({ takenAtMs, isMoved }) => isMoved || takenAtMs > Date.now());
  // A backup is not instantaneous, so a time just after one may need the previous one.
  const [first, last] = [backups[Math.max(at - 1, 0)], isOpenEnded ? undefined : later[0]];
  if (first === undefined) return new Set();
  const stems = names.flatMap((name) => parseChangeFileName(name)?.backup ?? []);
  return new Set(
    stems.filter((stem) => stem >= backupStem(first.name) && (last === undefined || stem <= backupStem(last.name))),
  );
}

/**
 * Whether older names would not change `selectTimeWindow`. It needs two backups before the time, and a third shows
 * that their names can be trusted.
 */
export function coversTime(names: readonly string[], atMs: number): boolean {
  return listDated(names).filter(({ takenAtMs, isMoved }) => takenAtMs <= atMs && !isMoved).length >= 3;
}

function listDated(names: readonly string[]): (Backup & { readonly isMoved: boolean })[] {
  return parseBackups(names)
    .reverse()
    .map((backup, n, all) => ({ ...backup, isMoved: backup.takenAtMs - (all[n - 1]?.takenAtMs ?? 0) <= nameStepMs }))
    .filter(isInOrder);
}

/** At `atMs`, the recording advanced from revision `before` to `revision`. */
interface Step {
  readonly file: ChangeFileName;
  readonly clusterId: bigint;
  readonly atMs: number;
  readonly before: number;
  readonly revision: number;
  readonly isLate: boolean;
}

interface Recording {
  readonly directory: string;
  readonly files: readonly ChangeFileName[];
}

async function forEachStep({ directory, files }: Recording, visit: (step: Step) => void): Promise<void> {
  for (const file of files) {
    let [clusterId, revision] = [0n, 0];
    for await (const block of readBlocks(join(directory, file.name))) {
      for (const raw of block) {
        const frame = decodeFrame(raw);
        if (frame.kind === "begin") [clusterId, revision] = [frame.clusterId, frame.after];
        if (frame.kind === "quiet")
          visit({ file, clusterId, atMs: frame.atMs, before: revision, revision, isLate: false });
        if (frame.kind !== "changes") continue;
        const { atMs, events, isLate } = frame;
        revision = events.at(-1)!.kv!.modRevision;
        visit({ file, clusterId, atMs, before: events[0]!.kv!.modRevision - 1, revision, isLate });
      }
    }
  }
}

type Search =
  | { readonly kind: "found"; readonly step: Step }
  /** `early` means that the recording had not begun at the requested time. */
  | { readonly kind: "unknown" | "early"; readonly reason: string };

/** Two consecutive steps whose timestamps enclose the requested time. */
type Crossing = readonly [Step, Step];

export async function findRevisionAt(atMs: number, recording: Recording): Promise<Search> {
  const crossings: Crossing[] = [];
  let first: Step | undefined;
  let last: Step | undefined;
  let wasSetBack = false;
  await forEachStep(recording, (step) => {
    // A backup's files begin by repeating the end of the previous backup's files. Repeated steps are no clock jump.
    if (last !== undefined && step.before >= last.revision && step.atMs < last.atMs) {
      // A step without changes has the time at which its progress request was sent. Changes may have arrived before the
      // response, so such a step gets a larger tolerance.
      if (last.atMs - step.atMs > (step.before === step.revision ? clockErrorMsMax : setBackMsMax)) wasSetBack = true;
      else step = { ...step, atMs: last.atMs };
    }
    if (last !== undefined && last.atMs <= atMs && atMs < step.atMs) crossings.push([last, step]);
    first ??= step;
    last = step;
  });
  if (first === undefined || last === undefined)
    return { kind: "early", reason: "nothing was recorded after the backup" };
  if (crossings.length > 0) return chooseCrossing(crossings, wasSetBack);
  return last.atMs <= atMs
    ? { kind: "unknown", reason: `changes are recorded until ${formatTime(last.atMs)}, revision ${last.revision}` }
    : {
        kind: "early",
        reason: `changes are recorded from ${formatTime(first.atMs)} on, when the cluster was at revision ${first.revision}`,
      };
}

function chooseCrossing(crossings: readonly Crossing[], wasSetBack: boolean): Search {
  // The recorder writes every few seconds. A longer interval is a pause of the recorder, or a jump of its clock.
  const close = crossings.filter(([from, to]) => to.atMs - from.atMs <= clockErrorMsMax);
  const [from, to] = close.at(-1) ?? crossings.at(-1)!;
  const between = `between ${formatTime(from.atMs)} and ${formatTime(to.atMs)}`;
  const refuse = (reason: string): Search => ({ kind: "unknown", reason });
  const revisions = [...new Set(close.map(([{ revision }]) => revision))];
  if (wasSetBack && revisions.length > 1) {
    return refuse(
      `the recorder's clock was set back, and showed that time at revisions ${revisions.join(" and ")}; choose one with --revision`,
    );
  }
  if (close.length === 0 && (wasSetBack || to.atMs > Date.now() + clockErrorMsMax)) {
    return refuse(
      `the recorder's clock was wrong, and may have jumped ${between}, at revision ${from.revision}; use --revision or --latest`,
    );
  }
  if (to.clusterId !== from.clusterId || to.before < from.revision) {
    return refuse(`the cluster was restored or recovered ${between}, after revision ${from.revision}`);
  }
  if (to.before > from.revision)
    return refuse(formatGap({ from: from.revision + 1, to: to.before, lastMs: from.atMs, atMs: to.atMs }));
  if (!to.isLate) return { kind: "found", step: from };
  return refuse(
    `revisions ${from.revision + 1} to ${to.revision} were written at an unknown time ${between}; choose one of them with --revision`,
  );
}
