// Lists the copies that an operation needs. A store gets a piece every minute, so it may have millions.
import { createBackupEntry, nameStepMs, parseStem } from "./backup-directory.ts";
import { findFileOfPiece } from "./change-pieces.ts";
import type { Copy, CopyStore } from "./copy-store.ts";

/** A bucket with fewer copies is listed as a whole, which takes fewer requests than a search. */
const wholeListingCopiesMax = 1_000;
/** The names of backups sort before this text, and have a time before `endMs`. */
const endName = "etcd-:";
const endMs = Date.UTC(10_000, 0);

interface CopySelection {
  /** All copies of the backups with these stems are listed. */
  readonly stems?: ReadonlySet<string>;
  /**
   * The other backups are listed from the newest one back, at least until their names satisfy this. Of their change
   * files, one piece each is listed.
   */
  readonly isEnough?: (names: readonly string[]) => boolean;
}

/** The stem of a backup, from the name of any of its files or copies. */
export function toStem(name: string): string {
  return name.split(".", 1)[0]!;
}

export async function listCopies(store: CopyStore, { stems = new Set(), isEnough }: CopySelection): Promise<Copy[]> {
  const found = new Map<string, Copy>();
  const filesWithPiece = new Set<string>();
  const add = (copy: Copy): true => {
    const file = stems.has(toStem(copy.name)) ? undefined : findFileOfPiece(copy.name);
    if (!copy.name.startsWith("etcd-") || (file !== undefined && filesWithPiece.has(file))) return true;
    // A part of a string would keep the whole response in memory.
    const name = Buffer.from(copy.name).toString();
    if (file !== undefined) filesWithPiece.add(findFileOfPiece(name)!);
    found.set(name, { ...copy, name });
    return true;
  };
  let count = 0;
  await store.scan({}, (copy) => add(copy) && (!store.isSorted || ++count < wholeListingCopiesMax));
  if (count < wholeListingCopiesMax) return [...found.values()];
  found.clear();
  filesWithPiece.clear();
  if (isEnough !== undefined) {
    for await (const { after, before } of listPeriods(store)) {
      await store.scan({ after }, (copy) => copy.name < before && add(copy));
      if (isEnough([...found.keys()])) break;
    }
  }
  for (const stem of stems) await store.scan({ prefix: `${stem}.` }, add);
  return [...found.values()];
}

/** Yields ranges of names from the newest backup back to the oldest, each twice as long as the one before. */
async function* listPeriods(store: CopyStore): AsyncGenerator<{ readonly after: string; readonly before: string }> {
  const oldestMs = await findNextMs(store, 0);
  if (oldestMs === undefined) return;
  // A binary search finds the newest name. This machine's clock cannot tell, as it or the names may be years off.
  let fromMs = oldestMs;
  for (let tooLateMs = endMs; tooLateMs - fromMs > nameStepMs;) {
    const middleMs = fromMs + Math.floor((tooLateMs - fromMs) / 2 / nameStepMs) * nameStepMs;
    const nextMs = await findNextMs(store, middleMs);
    if (nextMs === undefined) tooLateMs = middleMs;
    else fromMs = nextMs;
  }
  for (let before = endName, spanMs = nameStepMs; ; spanMs *= 2) {
    const after = formatBound(fromMs);
    yield { after, before };
    if (fromMs <= oldestMs) return;
    [before, fromMs] = [after, Math.max(oldestMs, fromMs - spanMs)];
  }
}

/** The first time in any name from `fromMs` on. */
async function findNextMs(store: CopyStore, fromMs: number): Promise<number | undefined> {
  let nextMs: number | undefined;
  await store.scan({ after: formatBound(fromMs) }, ({ name }) => {
    nextMs = parseStem(name)?.takenAtMs;
    return nextMs === undefined && name < endName;
  });
  return nextMs;
}

/** Sorts just before the names with this time. */
function formatBound(atMs: number): string {
  return createBackupEntry(new Date(atMs), 0).name.replace("-r0.db", "");
}
