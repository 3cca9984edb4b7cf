// Decides which backups to remove after a new one was saved. Pure functions.
import { type Backup, isInOrder, isVerified, newestFirst } from "./backup-directory.ts";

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
  /** `spared` would be surplus, but is the last backup with revisions that the cluster has lost. */
  | { readonly kind: "remove"; readonly surplus: readonly Backup[]; readonly spared?: Backup }
  /**
   * An earlier backup is ahead of the new one: they are from different clusters, or the cluster was restored to an
   * earlier state.
   */
  | { readonly kind: "hold"; readonly ahead: Backup };

/**
 * The new backup counts, and is never removed. If the cluster has lost revisions nothing is removed: the old backups
 * may be the last ones that contain them. That ends when the later backups alone fill the retention, except for the
 * newest backup that is ahead. Only a verified backup displaces the last verified one.
 */
export function planPruning(
  added: Backup,
  earlier: readonly Backup[],
  { countMax, ageMsMax, countMin }: Retention,
): Pruning {
  // A stale backup says nothing about the cluster's revision, and displaces only its like.
  const sorted = newestFirst(earlier).filter(
    (backup) => isInOrder(added) || (!isInOrder(backup) && backup.revision <= added.revision),
  );
  const lastVerified = [added, ...sorted].find(isVerified);
  const at = sorted.findIndex(({ revision }) => revision > added.revision);
  const ahead = sorted[at];
  // The later backups are those before `at`, and the new one, which never ends the hold that it begins.
  if (ahead !== undefined && at + 1 < Math.max(countMax || countMin, 2)) return { kind: "hold", ahead };
  const surplus = sorted.filter((backup, n) => {
    const place = n + 1;
    const isTooMany = countMax > 0 && place >= countMax;
    const isTooOld = ageMsMax > 0 && added.takenAtMs - backup.takenAtMs > ageMsMax;
    return backup !== lastVerified && (isTooMany || (isTooOld && place >= countMin));
  });
  if (ahead === undefined || !surplus.includes(ahead)) return { kind: "remove", surplus };
  return { kind: "remove", surplus: surplus.filter((backup) => backup !== ahead), spared: ahead };
}
