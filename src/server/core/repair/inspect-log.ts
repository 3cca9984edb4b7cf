// Reads a member's WAL and raft snapshots, and changes nothing.
import { dirname, join } from "node:path";
import { type Clock, type Disk, errorMessage, isUnreadable } from "../../../platform/base/index.ts";
import { emptyHardState, type Snapshot } from "../../../raft/index.ts";
import {
  type InspectedWal,
  inspectWal,
  newestSnapshot,
  type ReadableLog,
  readPastDamage,
  restoreTerm,
  SnapshotFiles,
  WalCorruptionError,
} from "../../../store/wal/index.ts";
import type { EntryPosition } from "../../peer/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import type { LogState } from "./facts.ts";

export interface DataPlace {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly dirs: MemberDirs;
}

interface UsableLog {
  readonly kind: "usable";
  readonly wal: InspectedWal;
  readonly snapshot: Snapshot | undefined;
  /** The index that a backend must have reached. */
  readonly begin: number;
}

export type FoundLog = UsableLog | { readonly kind: "none" } | { readonly kind: "broken"; readonly cause: string };

export async function hasFiles(disk: Disk, dir: string, suffix: ".wal" | ".snap"): Promise<boolean> {
  if (!(await disk.exists(dir))) return false;
  return (await disk.readDirectory(dir)).some(({ name }) => name.endsWith(suffix));
}

/** Reads the WAL as a start would. */
export async function findLog({ disk, clock, dirs }: DataPlace): Promise<FoundLog> {
  if (!(await hasFiles(disk, dirs.wal, ".wal"))) return { kind: "none" };
  const place = { dir: dirs.wal, clock };
  const files = new SnapshotFiles(disk, { dir: dirs.snap, clock, isReadOnly: true });
  try {
    const newestIndex = (await disk.exists(dirs.snap)) ? await files.newestIndex() : undefined;
    const snapshot = newestIndex === undefined ? undefined : await newestSnapshot(disk, files, place);
    const start = snapshot?.metadata ?? { index: 0, term: 0 };
    const wal = await inspectWal(disk, { ...place, start });
    const restoredIndex = newestIndex === undefined ? undefined : await files.newestIndex(restoreTerm);
    const begin = Math.max(start.index, wal.contents.restoredIndex, restoredIndex ?? 0);
    return { kind: "usable", wal, snapshot, begin };
  } catch (error) {
    if (error instanceof WalCorruptionError) return { kind: "broken", cause: error.message };
    if (!isUnreadable(error)) throw error;
    return { kind: "broken", cause: `Cannot read the WAL in ${dirs.wal} or its snapshot: ${errorMessage(error)}` };
  }
}

/** Finds the errors of a set-up in which the WAL is not where it belongs. */
export async function findMisplacement(
  found: Pick<FoundLog, "kind">,
  { disk, dirs, hasBackend }: DataPlace & { readonly hasBackend: boolean },
): Promise<Extract<LogState, { kind: "misplaced" }> | undefined> {
  const beside = join(dirname(dirs.snap), "wal");
  const hasOther = beside !== dirs.wal && (await hasFiles(disk, beside, ".wal"));
  if (found.kind === "none") {
    if (!hasBackend && !(await hasFiles(disk, dirs.snap, ".snap"))) return undefined;
    return {
      kind: "misplaced",
      cause: `${dirs.wal} contains no WAL, but ${hasBackend ? "the backend has data" : `${dirs.snap} contains raft snapshots`}`,
      remedy: hasOther
        ? `the WAL is in ${beside}: unset --wal-dir, or move its files to ${dirs.wal} while the member is stopped`
        : `put the WAL back, or set --wal-dir to its directory; or, if other members run, replace this one; or create a new cluster from its backend: etcdutl snapshot restore ${dirs.store} --data-dir <new directory>`,
    };
  }
  // A restore puts the WAL next to the backend, and may leave an old one in `--wal-dir`.
  if (!hasOther) return undefined;
  return {
    kind: "misplaced",
    cause: `there is a WAL in ${dirs.wal} (--wal-dir) and another one next to the backend, in ${beside}`,
    remedy: `after a restore the latter belongs to the backend: replace the files in ${dirs.wal} with its files`,
  };
}

/** @param syncedIndex - Entries are applied only after they are synced, so the WAL must reach the backend's index. */
export function describeLogDamage(found: FoundLog, syncedIndex: number): string | undefined {
  if (found.kind !== "usable") return found.kind === "broken" ? found.cause : undefined;
  const { tail, contents, segments, end } = found.wal;
  const lastIndex = contents.start.index + contents.entries.length;
  const place = `Cannot read ${segments.at(-1)!.path} at byte ${end.offset} (synced-tail-lost)`;
  if (tail?.cause === "damaged") return `${place}: ${tail.reason}`;
  if (lastIndex < syncedIndex) return `${place}: expected entries up to ${syncedIndex}, found ${lastIndex}`;
  // As a leader, the member would send its first entries to a new member instead of its backend.
  return found.begin > contents.start.index ? "the raft snapshot of its restore is damaged or missing" : undefined;
}

/** What the WAL has after a committed entry, whatever its state. */
export async function readLogAfter(start: EntryPosition, { disk, clock, dirs }: DataPlace): Promise<ReadableLog> {
  if (await hasFiles(disk, dirs.wal, ".wal")) return readPastDamage(disk, { dir: dirs.wal, clock, start });
  return { entries: [], hardState: { ...emptyHardState, commit: start.index }, highestIndex: 0, loss: "entries" };
}
