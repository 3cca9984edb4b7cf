// Replaces all data of a member on this machine, for a restore, an import or a rejoin. The caller holds the lock of the
// data directory.
import { cp, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { pathExists, syncDirectory, syncTree } from "../../platform/host/index.ts";
import {
  findLayout,
  hostMarkerDisk,
  isReplacementUnfinished,
  type MemberLayout,
  type MemberLocation,
  removeRemains,
  separateWalDir,
} from "./layout/index.ts";
import { finishExchange, incoming, writeExchange } from "./state/index.ts";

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
  const place = { dataDir: location.dataDir, walDir: location.walDir, disk: hostMarkerDisk() };
  await finishExchange(place);
  const layout = await findLayout(location);
  const journal = { parts: layout.parts, walDir: separateWalDir(location) };
  await layout.remove(incoming);
  let kept: string = label;
  for (let count = 2; (await layout.list(kept)).length > 0; count++) kept = `${label}-${count}`;
  const begin = async (keep: string, use: string): Promise<void> => {
    for (const one of [keep, use]) await layout.create(one);
    await writeExchange(place, { ...journal, keep, use });
  };
  try {
    if (built !== undefined) await stage(built, { layout, dataDir: location.dataDir });
    await begin(kept, incoming);
    await layout.moveOut(kept);
  } catch (error) {
    if (await isReplacementUnfinished(location.dataDir)) await writeExchange(place, { ...journal, use: kept });
    await finishExchange(place);
    await layout.remove(incoming);
    throw error;
  }
  options.onMovedOut?.();
  await finishExchange(place);
  return {
    keptAt: await layout.list(kept),
    async putBack() {
      await begin(incoming, kept);
      await finishExchange(place);
    },
  };
}

/** Completes an interrupted replacement, if there is one. @throws {Error} if one of its directories is missing */
export function resumeReplacement({ dataDir, walDir }: MemberLocation): Promise<void> {
  return finishExchange({ dataDir, walDir, disk: hostMarkerDisk() });
}

/** Durably turns an ordinary data directory, which is consumed, into the incoming version. */
async function stage(
  built: string,
  { layout, dataDir }: { readonly layout: MemberLayout; readonly dataDir: string },
): Promise<void> {
  const source = join(built, "member");
  await layout.create(incoming);
  for (const part of layout.parts) {
    const from = part === "member" ? source : join(source, part === "wal-dir" ? "wal" : part);
    if (!(await pathExists(from))) continue;
    const to = join(layout.pathOf(part), incoming);
    for (const name of await readdir(from)) await moveOrCopy(join(from, name), join(to, name));
    await rm(from, { recursive: true });
  }
  if (!layout.parts.includes("member")) await rename(source, `${layout.pathOf("member")}.${incoming}`);
  for (const path of await layout.list(incoming)) await syncTree(path);
  await syncDirectory(dataDir);
  await removeRemains(built);
}

function moveOrCopy(from: string, to: string): Promise<void> {
  return rename(from, to).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EXDEV") throw error;
    return cp(from, to, { recursive: true });
  });
}
