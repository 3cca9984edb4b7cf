// Replaces all data of a member, on all of its disks, as one step. The new data is first made durable beside the old.
// Then `<data-dir>/REPLACING` records the decision, and whoever finds that file completes the renames. The caller holds
// the lock of the data directory.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { jsonMarker, type MarkerFile, markerNames } from "../../../platform/base/index.ts";
import { pathExists, syncDirectory } from "../../../platform/host/index.ts";
import { hostMarker } from "./host-marker.ts";
import { MemberLayout, type MemberLocation, type MemberPart, separateWalDir } from "./member-layout.ts";
import { removeRemains } from "./remains.ts";

const incoming = "etcd-incoming";
const labelPattern = /^[\w-]+$/;

/**
 * The content of REPLACING. Root may read a journal that the service's account has written, so a path in it is only
 * compared with the settings and never opened.
 */
interface Journal {
  readonly parts: readonly MemberPart[];
  readonly walDir: string;
  /** The label under which the old data is kept. It is removed from the journal once all old data has been moved. */
  readonly keep?: string;
  /** The label of the data to put in use. It is removed from the journal once all of that data is in place. */
  readonly use?: string;
}

interface ReplaceOptions {
  /**
   * The new data, as a complete data directory with its WAL, below the directory that `findStoreDisk` returns. Its
   * content is moved and the directory is removed. If it is undefined, the member is left without data.
   */
  readonly built: string | undefined;
  /** The old data is kept under this label, with a number appended if it is taken. */
  readonly label: `${"before" | "official" | "removed"}-${string}`;
  /** Called when the old data is out of use, and the new data not yet in use. */
  readonly onMovedOut?: () => void;
}

export interface ReplacedMember {
  /** The directories with the old data. */
  readonly keptAt: readonly string[];
  /** Deletes the new data, and uses the old data again. */
  putBack(): Promise<void>;
}

/**
 * Moves the member's data aside and puts `options.built` in its place.
 * @throws the system's error. The old data is then still in use, unless `isReplacementUnfinished` returns true.
 */
export async function replaceMember(location: MemberLocation, options: ReplaceOptions): Promise<ReplacedMember> {
  const { built, label } = options;
  await resumeReplacement(location);
  const layout = await MemberLayout.find(location);
  const journal = { parts: layout.parts, walDir: separateWalDir(location) };
  await cleanUp(layout);
  let kept: string = label;
  for (let count = 2; (await layout.list(kept)).length > 0; count++) kept = `${label}-${count}`;
  const begin = async (keep: string, use: string): Promise<void> => {
    for (const one of [keep, use]) await layout.create(one);
    await writeJournal(location, { ...journal, keep, use });
  };
  try {
    if (built !== undefined) {
      await layout.create(incoming);
      await layout.fill(incoming, join(built, "member"));
      await removeRemains(built);
    }
    await begin(kept, incoming);
    await layout.moveOut(kept);
  } catch (error) {
    if (await isReplacementUnfinished(location.dataDir)) await writeJournal(location, { ...journal, use: kept });
    await resumeReplacement(location);
    await cleanUp(layout);
    throw error;
  }
  options.onMovedOut?.();
  await resumeReplacement(location);
  return {
    keptAt: await layout.list(kept),
    async putBack() {
      await begin(incoming, kept);
      await resumeReplacement(location);
    },
  };
}

export function isReplacementUnfinished(dataDir: string): Promise<boolean> {
  return journalMarker(dataDir).exists();
}

/**
 * Completes an interrupted replacement. @returns whether there was one
 * @throws {Error} if one of its directories is missing
 */
export async function resumeReplacement(location: MemberLocation): Promise<boolean> {
  if (!(await isReplacementUnfinished(location.dataDir))) return false;
  const { keep, use, ...journal } = await readJournal(location);
  const layout = new MemberLayout(location, journal.parts);
  // A killed process may have renamed the journal into place without a sync.
  await syncDirectory(location.dataDir);
  if (use !== undefined) {
    for (const path of layout.directories.map((directory) => join(directory, use))) {
      if (!(await pathExists(path))) throw cannotFinish(location, `${path} does not exist; mount its disk`);
    }
    if (keep !== undefined) {
      await layout.moveOut(keep);
      await writeJournal(location, { ...journal, use });
    }
    await layout.moveIn(use);
    await writeJournal(location, journal);
  }
  await cleanUp(layout);
  await journalMarker(location.dataDir).remove();
  return true;
}

async function cleanUp(layout: MemberLayout): Promise<void> {
  for (const path of await layout.list(incoming)) await rm(path, { recursive: true, force: true });
  await layout.prune();
}

function journalMarker(dataDir: string): MarkerFile<Journal> {
  return hostMarker(join(dataDir, markerNames.replacing), { format: jsonMarker(isValidJournal) });
}

function writeJournal({ dataDir }: MemberLocation, journal: Journal): Promise<void> {
  return journalMarker(dataDir).write(journal);
}

async function readJournal(location: MemberLocation): Promise<Journal> {
  const marker = journalMarker(location.dataDir);
  const journal = (await marker.read()) ?? "damaged";
  if (journal === "damaged") throw cannotFinish(location, `${marker.path} is damaged`);
  const { walDir } = journal;
  if (walDir === separateWalDir(location)) return journal;
  const remedy = walDir === "" ? "start without --wal-dir" : `start with --wal-dir ${walDir}`;
  throw cannotFinish(location, `its WAL is in ${walDir || "the data directory"}; ${remedy}`);
}

function isValidJournal({ parts, walDir, use, keep, ...unknown }: Journal): boolean {
  // A damaged name of a label would otherwise make its step count as done.
  if (Object.keys(unknown).length > 0) return false;
  const hasLabels = [keep, use].every((label) => label === undefined || labelPattern.test(label));
  return hasLabels && parts.includes("wal-dir") === (walDir !== "");
}

function cannotFinish({ dataDir }: MemberLocation, reason: string): Error {
  return new Error(`Cannot finish replacing the data in ${dataDir}: ${reason}`);
}
