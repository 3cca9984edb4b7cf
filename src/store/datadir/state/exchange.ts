// Exchanges a member's data, on all of its disks, as one step. A restore, an import and a repair first make the new
// data durable beside the old. Then the journal records the decision, and whoever finds it completes the renames. The
// caller holds the lock of the data directory.
import { join } from "node:path";
import { emptyMarker, type Logger, MarkerFile } from "../../../platform/base/index.ts";
import { moveAside } from "../../backend/index.ts";
import { moveLogAside } from "../../wal/index.ts";
import {
  type DiskLocation,
  type Exchange,
  exchangeJournal,
  MemberLayout,
  memberPaths,
  separateWalDir,
} from "../layout/index.ts";
import { oldNames } from "./old-markers.ts";

/** The labels of the new data of a restore or an import, and of a repair. */
export const [incoming, repaired] = ["etcd-incoming", "repaired"];

export type ExchangePlace = DiskLocation & { readonly logger?: Pick<Logger, "info" | "warn"> };

/** Nothing shows whether the data is complete. */
export class DamagedJournalError extends Error {}

export function writeExchange({ disk, dataDir }: DiskLocation, exchange: Exchange): Promise<void> {
  return exchangeJournal(disk, dataDir).write({ format: 4, ...exchange });
}

/** Keeps release 1.4 from starting, or lets it start again. No exchange may be unfinished. */
export function guardState({ disk, dataDir }: DiskLocation, isGuarded: boolean): Promise<void> {
  return exchangeJournal(disk, dataDir).write(isGuarded ? { format: 4 } : undefined);
}

/** @throws {DamagedJournalError | Error} if there is one that cannot be finished */
export async function findExchange(place: DiskLocation): Promise<Exchange | undefined> {
  const file = exchangeJournal(place.disk, place.dataDir);
  const journal = await file.read();
  if (journal === "damaged") {
    const remedy = "delete it and its copy, and then replace the member or restore a backup";
    throw new DamagedJournalError(formatFailure(place, `${file.path} is damaged; ${remedy}`));
  }
  if (journal?.parts === undefined) return undefined;
  const { walDir, use } = journal;
  if (walDir !== separateWalDir(place)) {
    const remedy = walDir === "" ? "start without --wal-dir" : `start with --wal-dir ${walDir}`;
    throw new Error(formatFailure(place, `its WAL is in ${walDir || "the data directory"}; ${remedy}`));
  }
  const staged = use === undefined ? [] : new MemberLayout(place, journal.parts).directories.map((at) => join(at, use));
  for (const path of staged) {
    if (!(await place.disk.exists(path)))
      throw new Error(formatFailure(place, `${path} does not exist; mount its disk`));
  }
  return journal;
}

/** Does nothing unless an exchange has begun. @throws like `findExchange` */
export async function finishExchange(place: ExchangePlace): Promise<void> {
  const found = await findExchange(place);
  if (found === undefined) return;
  const { keep, use, ...done } = found;
  const { disk, dataDir, logger } = place;
  const { parts, cause } = done;
  const layout = new MemberLayout(place, parts);
  await writeExchange(place, found);
  // If this exchange was converted from that file, a second conversion would move the new data aside.
  if (cause !== undefined)
    await new MarkerFile(disk, join(dataDir, "member", oldNames.repairing), emptyMarker).remove();
  if (keep !== undefined) {
    await (cause === undefined ? layout.moveOut(keep) : moveDamagedAside(place, { parts, keep }));
    await writeExchange(place, { ...done, use });
  }
  if (use !== undefined) {
    await layout.moveIn(use);
    await writeExchange(place, done);
  }
  await layout.remove(cause === undefined ? incoming : repaired);
  await guardState(place, cause !== undefined);
  if (cause === undefined) logger?.info("finished replacing the data", { "data-dir": dataDir });
  else logger?.warn("repaired the member's data", { cause });
}

/** A repair keeps only the parts that it replaces. The label applies to the backend; see `StateRecord.install`. */
async function moveDamagedAside(
  { disk, dataDir, walDir, logger }: ExchangePlace,
  { parts, keep }: Pick<Exchange, "parts" | "keep">,
): Promise<void> {
  const dirs = memberPaths(dataDir, walDir);
  if (parts.includes("store")) {
    const path = await moveAside(disk, dirs.store, keep);
    if (path !== undefined) logger?.warn("moved the damaged store aside", { path });
    await disk.syncDirectory(dirs.store);
  }
  if (parts.includes("snap")) await moveLogAside(disk, dirs);
}

function formatFailure({ dataDir }: DiskLocation, reason: string): string {
  return `Cannot finish replacing the data in ${dataDir}: ${reason}`;
}
