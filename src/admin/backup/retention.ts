// Decides which backups to remove after a new one was saved, and limits interim backups. Pure functions.

import { type Backup, isInOrder, isVerified, newestFirst } from "./backup-directory.ts";
import { estimateAgesMs } from "./file-ages.ts";
import { interimBackupsMax, interimPausesMs, interimWindowMs } from "./limits.ts";

export interface Retention {
  /** Maximum number of backups; 0 for no limit. */
  readonly countMax: number;
  /** Age at which a backup is removed, in milliseconds; 0 for no limit. */
  readonly ageMsMax: number;
  /** Number of newest backups, at least 1, that are kept regardless of age. */
  readonly countMin: number;
}

/** What to do with earlier backups after a new one. */
export type Pruning =
  /** `spared` exceeds the retention, but is kept as the newest backup with revisions that the cluster has lost. */
  | { readonly kind: "remove"; readonly surplus: readonly Backup[]; readonly spared?: Backup }
  /**
   * Nothing is removed, because an earlier backup has a higher revision than the new one. Either they are from
   * different clusters, or the cluster was restored to an earlier state.
   */
  | { readonly kind: "hold"; readonly ahead: Backup };

/**
 * The new backup counts towards the limits and is never removed. If the cluster has lost revisions, nothing is removed,
 * because only the old backups may still contain them. Pruning resumes once the backups made since the loss fill the
 * retention, but it spares the newest backup with a higher revision. The newest verified backup is always kept.
 * An interim backup displaces nothing, and shares the place of the regular backup before it.
 */
export function planPruning(
  added: Backup,
  earlier: readonly Backup[],
  { countMax, ageMsMax, countMin }: Retention,
): Pruning {
  if (added.isInterim) return { kind: "remove", surplus: [] };
  // A stale backup does not show the cluster's real revision, so it can displace only other stale backups.
  const sorted = newestFirst(earlier).filter(
    (backup) => isInOrder(added) || (!isInOrder(backup) && backup.revision <= added.revision),
  );
  const lastVerified = [added, ...sorted].find(isVerified);
  const at = sorted.findIndex(({ revision }) => revision > added.revision);
  const ahead = sorted[at];
  // The place of a backup is the number of regular ones after it, including the new one.
  let count = 1;
  const places = sorted.map(({ isInterim }) => (isInterim ? count : count++));
  // The minimum of 2 ensures that the first backup after a loss never removes anything.
  if (ahead !== undefined && places[at]! < Math.max(countMax || countMin, 2)) return { kind: "hold", ahead };
  const agesMs = estimateAgesMs(
    added.takenAtMs,
    sorted.map(({ takenAtMs }) => takenAtMs),
  );
  const surplus = sorted.filter((backup, n) => {
    const place = places[n]!;
    const isTooMany = countMax > 0 && place >= countMax;
    const isTooOld = ageMsMax > 0 && agesMs[n]! > ageMsMax;
    return backup !== lastVerified && (isTooMany || (isTooOld && place >= countMin));
  });
  if (ahead === undefined || !surplus.includes(ahead)) return { kind: "remove", surplus };
  return { kind: "remove", surplus: surplus.filter((backup) => backup !== ahead), spared: ahead };
}

/**
 * Selects the interim backups beyond their limit, except the newest verified backup and the last one before a loss of
 * revisions. `backups` must be sorted newest first.
 */
export function selectSurplusInterim(backups: readonly Backup[]): Backup[] {
  const beforeLoss = backups.filter(isInOrder).filter((one, n, all) => one.revision > (all[n - 1] ?? one).revision);
  return backups
    .filter(({ isInterim }) => isInterim)
    .slice(interimBackupsMax)
    .filter((backup) => backup !== backups.find(isVerified) && !beforeLoss.includes(backup));
}

/** The rate follows from the existing interim backups, so it also holds for a recorder that keeps restarting. */
export function mayTakeInterim(interim: readonly Backup[], nowMs: number): boolean {
  const agesMs = interim.map(({ takenAtMs }) => Math.abs(nowMs - takenAtMs)).filter((ms) => ms < interimWindowMs);
  const pauseMs = interimPausesMs.slice(0, agesMs.length).at(-1) ?? 0;
  return agesMs.every((ms) => ms >= pauseMs);
}

/**
 * The backups that may give way if the disk is short of space, oldest first: all before the newest `countMin` verified
 * ones, except those with revisions that the cluster has lost. `backups` must be sorted newest first.
 */
export function selectExpendable(backups: readonly Backup[], countMin: number): Backup[] {
  const lastKept = backups.filter((backup) => isVerified(backup) && !backup.isInterim)[countMin - 1];
  if (lastKept === undefined) return [];
  const isContinued = (old: Backup, n: number): boolean =>
    backups
      .slice(0, n)
      .filter(isInOrder)
      .every(({ revision, divergedAt }) => revision >= old.revision && divergedAt === old.divergedAt);
  return backups.filter((old, n) => n > backups.indexOf(lastKept) && isContinued(old, n)).reverse();
}
