// Tells the histories among backups apart. A cluster that starts empty, or another cluster, begins a new history, and
// no rule can say which one the operator wants. A restore continues a history: it raises the revision to a multiple of
// `raiseStep`, and thereby settles the question. Pure functions.
import { raiseStep } from "../../platform/base/index.ts";
import { type Backup, isInOrder } from "./backup-directory.ts";
import { backupStem } from "./change-file.ts";
import { dailyPauseMsMax, lookBackBackupsMax } from "./limits.ts";

/** Backups that continue each other, newest first. It is never empty. */
export type History = readonly Backup[];

const countRaises = ({ revision }: Pick<Backup, "revision">): number => Math.floor(revision / raiseStep);

/** What a new backup is compared with. */
interface Known {
  /** The local and the copied backups, newest first. */
  readonly earlier: readonly Backup[];
  /** The highest revision that was recorded after the newest of them, before the new snapshot was taken. */
  readonly recorded: number;
  readonly isOtherCluster: boolean;
}

/** Returns the new backup's `divergedAt`. */
export function findDivergence(added: Backup, { earlier, recorded, isOtherCluster }: Known): string | undefined {
  const inOrder = earlier.filter(isInOrder);
  const [last] = inOrder;
  if (last === undefined || inOrder.every((backup) => countRaises(backup) < countRaises(added))) return undefined;
  const isContinued = !isOtherCluster && added.revision >= Math.max(last.revision, recorded);
  const isRaised = countRaises(added) > countRaises(last);
  return isContinued && !isRaised ? last.divergedAt : formatStart(added);
}

/** The time in the name. */
function formatStart({ name }: Backup): string {
  return name.slice("etcd-".length, name.lastIndexOf("-r"));
}

/** Splits backups, newest first, where one does not continue or restore the one before it. Stale ones are left out. */
export function splitHistories(backups: readonly Backup[]): History[] {
  const histories: Backup[][] = [];
  let newer: Backup | undefined;
  for (const backup of backups.filter(isInOrder)) {
    if (newer === undefined || isBreak(backup, newer)) histories.push([]);
    histories.at(-1)!.push(backup);
    newer = backup;
  }
  return histories;
}

/** Backups of release 1.4 and earlier have no marker, nor do those that were taken while the bucket was down. */
function isBreak(older: Backup, newer: Backup): boolean {
  return newer.revision < older.revision || (newer.divergedAt !== undefined && newer.divergedAt !== older.divergedAt);
}

/** The index of the first backup after the last restore, or -1. */
function findLastRestore(inOrder: readonly Backup[]): number {
  return inOrder.findIndex(
    (backup, n) =>
      n + 1 < inOrder.length &&
      backup.divergedAt === undefined &&
      countRaises(backup) > countRaises(inOrder[n + 1]!) &&
      inOrder.slice(n + 2).every((older) => countRaises(backup) > countRaises(older)),
  );
}

/** The histories since the last restore. If there are several, the newest backup may not be the one that is wanted. */
export function findRivals(backups: readonly Backup[]): History[] {
  const inOrder = backups.filter(isInOrder);
  return splitHistories(inOrder.slice(0, findLastRestore(inOrder) + 1 || undefined));
}

/**
 * The backups after and before a recent restore. It may have been a rehearsal, while the original cluster kept running.
 * Only the changes that were recorded for that cluster can tell, until its next backup.
 */
export function splitAtRecentRestore(backups: readonly Backup[]): readonly [History, History] | undefined {
  const inOrder = backups.filter(isInOrder);
  const at = findLastRestore(inOrder);
  if (at < 0 || inOrder[0]!.takenAtMs - inOrder[at]!.takenAtMs > dailyPauseMsMax) return undefined;
  return [inOrder.slice(0, at + 1), splitHistories(inOrder.slice(at + 1))[0]!];
}

/** Whether older backups, which a bucket may have, would not show that the history of `base` has a rival. */
export function showsRivals(backups: readonly Backup[], base: Backup): boolean {
  const oldest = backups.findLast(isInOrder)!;
  const isBeforeStart = base.divergedAt === undefined || formatStart(oldest) < base.divergedAt;
  const older = backups.filter((backup) => isInOrder(backup) && backup.name < base.name);
  return isBeforeStart && (base.takenAtMs - oldest.takenAtMs > dailyPauseMsMax || older.length >= lookBackBackupsMax);
}

/** The stem of the first backup after `backup` that is of another history or restored, if there is one. */
export function findEnd(backups: readonly Backup[], backup: Backup): string | undefined {
  const own = splitHistories(backups).find((history) => history.includes(backup)) ?? [];
  const later = backups.filter(isInOrder).filter(({ name }) => name > backup.name);
  const next = later.findLast((one) => !own.includes(one) || countRaises(one) > countRaises(backup));
  return next && backupStem(next.name);
}

/** The backups from which changes may lead to a revision: the last one up to it in each history, newest first. */
export function findBases(backups: readonly Backup[], revision: number): Backup[] {
  return splitHistories(backups)
    .flatMap((history) => history.find((backup) => backup.revision <= revision) ?? [])
    .filter((base, n) => n === 0 || countRaises(base) === countRaises({ revision }));
}
