// The places that a restore point may come from: this machine's backups, and each series of copies. Their files are
// never mixed, because each has the names and times of one machine.
import { createHash } from "node:crypto";
import { join } from "node:path";
import { raiseStep } from "../../platform/base/index.ts";
import { type Backup, fetchedPrefix, isInOrder } from "../backup/backup-directory.ts";
import { backupStem } from "../backup/change-file.ts";
import { groupPieces } from "../backup/change-pieces.ts";
import type { CopyStore } from "../backup/copy-store.ts";
import { listForRestore } from "../backup/fetch-copies.ts";
import { findRivals } from "../backup/histories.ts";
import { clockErrorMsMax, dailyPauseMsMax } from "../backup/limits.ts";
import { SeveralHistoriesError } from "../backup/recorded.ts";
import { formatTime } from "../backup/revision-at-time.ts";
import { type Claim, listSeries, type Series } from "../backup/series.ts";
import { listCopiedSpans } from "../backup/spans.ts";

export interface PointSource {
  /** Where its files are, or are downloaded to. */
  readonly directory: string;
  /** Undefined for this machine's backups. */
  readonly series: Series | undefined;
  /** Its newest backups, newest first; never empty. */
  readonly backups: readonly Backup[];
  readonly lastRevision: number;
}

export interface CopiedSource extends PointSource {
  readonly series: Series;
  /** The last revision that any piece names. It is above `lastRevision` if a piece before that one is missing. */
  readonly listedRevision: number;
}

/** The series that have a backup. The one that reaches furthest is first. */
export async function listCopiedSources(
  store: CopyStore,
  { claims, directory: parent }: { readonly claims: readonly Claim[]; readonly directory: string },
): Promise<CopiedSource[]> {
  const sources: CopiedSource[] = [];
  const digest = createHash("sha256").update(store.place).digest("hex").slice(0, 8);
  for (const series of listSeries(store, claims)) {
    const directory = join(parent, `${fetchedPrefix}${digest}${series.member && `-${series.member}`}`);
    const copies = await listForRestore({ kind: "latest" }, { store: series, directory });
    const names = copies.map(({ name }) => name);
    const spans = listCopiedSpans(names);
    if (spans.length === 0) continue;
    const current = spans.slice(0, spans.findIndex(({ backup }) => isInOrder(backup)) + 1 || undefined);
    const lastRevision = Math.max(...current.map((span) => span.lastRevision));
    const from = backupStem(current.at(-1)!.backup.name);
    const listedRevision = [...groupPieces(names.filter((name) => name >= from)).values()]
      .flat()
      .reduce((highest, { revision }) => Math.max(highest, revision), lastRevision);
    sources.push({ directory, series, backups: spans.map(({ backup }) => backup), lastRevision, listedRevision });
  }
  return sources.sort((a, b) => b.lastRevision - a.lastRevision || findNewest(b).takenAtMs - findNewest(a).takenAtMs);
}

export function findNewest({ backups }: PointSource): Backup {
  return backups.find(isInOrder) ?? backups[0]!;
}

interface Candidates {
  readonly local: PointSource | undefined;
  /** The result of `listCopiedSources`. */
  readonly copied: readonly PointSource[];
  /** Whether the copies are known to be of another cluster than this machine's backups. */
  readonly isForeign: boolean;
  readonly nowMs: number;
}

/**
 * Selects the sources that have the newest state, in the order in which to try them. A pure function.
 * @throws {SeveralHistoriesError} if one source is ahead only because it is of another history
 */
export function selectLatest({ local, copied, isForeign, nowMs }: Candidates): PointSource[] {
  const [first] = copied;
  // Users and v2 keys change without a revision, so an old backup is not as good as a new one with its revision.
  const isLocalBest =
    local !== undefined &&
    (first === undefined ||
      local.lastRevision > first.lastRevision ||
      (local.lastRevision === first.lastRevision &&
        findNewest(first).takenAtMs - findNewest(local).takenAtMs <= dailyPauseMsMax));
  const best = isLocalBest ? local : first;
  if (best === undefined) return [];
  const all = [...(local === undefined ? [] : [local]), ...copied];
  // A source with several histories says so itself, unless a later restore has settled the question.
  const raises = ({ lastRevision }: PointSource): number => Math.floor(lastRevision / raiseStep);
  const divided = all.find((source) => raises(source) === raises(best) && findRivals(source.backups).length > 1);
  if (divided !== undefined) return [divided];
  const base = findNewest(best);
  const rival = all.find((source) => {
    const { takenAtMs, revision, marker } = findNewest(source);
    const isLater = takenAtMs > base.takenAtMs + clockErrorMsMax && takenAtMs <= nowMs + clockErrorMsMax;
    return (
      source !== best &&
      ((isLater && marker !== "stale" && revision < base.revision) || (isForeign && source === local))
    );
  });
  if (rival === undefined) return isLocalBest ? [best] : copied.filter((one) => one.lastRevision === best.lastRevision);
  const describe = (source: PointSource): string =>
    `  ${describeSource(source)}, last backup of ${formatTime(findNewest(source).takenAtMs)}: --revision ${source.lastRevision}`;
  const heading = "the backups are of different histories, as when a cluster has started empty; choose one:";
  throw new SeveralHistoriesError([heading, describe(rival), describe(best)].join("\n"));
}

export function describeSource({ series, directory }: Pick<PointSource, "series" | "directory">): string {
  if (series === undefined) return directory;
  return series.member === "" ? series.place : `${series.place}, copies of ${series.member}`;
}
