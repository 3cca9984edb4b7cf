// What a disk may hold after a power cut: the extremes, which find most errors at once, and random outcomes for the
// others.
import type { Random } from "../../../../src/platform/base/index.ts";
import { type FileOutcome, pageBytes, sectorBytes } from "./file-data.ts";
import type { Journal, Outcome } from "./recorded-files.ts";

export const modes = [
  /** ext4 with only what was synced, and what the journal committed with it. */
  "ext4-least",
  /** ext4 with all names and lengths, but no unsynced data: files are full of zeros, or empty. */
  "ext4-names",
  "ext4-random",
  /** Only what POSIX guarantees: names if their directory was synced. */
  "posix-least",
  "posix-random",
  /** As if only the process had ended. */
  "everything",
] as const;

export type Mode = (typeof modes)[number];

/** Lengths are kept if they were set before `journalEnd`. */
const nothingLater = (journalEnd: number): FileOutcome => ({
  hasLength: (time) => time < journalEnd,
  writesKept: () => 0,
  tornSectors: () => 0,
  lengthBetween: (shorter) => shorter,
});

const allLater: FileOutcome = {
  hasLength: () => true,
  writesKept: (times) => times.length,
  tornSectors: () => 0,
  lengthBetween: (_, longer) => longer,
};

export function outcomeOf(mode: Mode, journal: Journal, random: Random): Outcome {
  const { committed, now } = journal;
  switch (mode) {
    case "ext4-least":
      return ext4(committed, () => nothingLater(committed));
    case "ext4-names":
      return ext4(now, () => nothingLater(now));
    case "ext4-random": {
      const end = committed + random.below(now - committed + 1);
      return ext4(end, () => ({ ...anyLater(now, random), hasLength: (time) => time < end }));
    }
    case "posix-least":
      return { hasName: ({ isSynced }) => isSynced, ofFile: () => nothingLater(0) };
    case "posix-random": {
      const percent = random.below(101);
      return {
        hasName: ({ isSynced }) => isSynced || random.below(100) < percent,
        ofFile: () => anyLater(now, random),
      };
    }
    case "everything":
      return { hasName: () => true, ofFile: () => allLater };
  }
}

function ext4(journalEnd: number, ofFile: () => FileOutcome): Outcome {
  return { hasName: ({ time }) => time < journalEnd, ofFile };
}

/** How the files may look: as at one moment is the likeliest, each page on its own the worst. */
function anyLater(now: number, random: Random): FileOutcome {
  const lengthsUntil = random.below(now + 1);
  const hasLength = (time: number): boolean => time < lengthsUntil;
  switch (random.below(5)) {
    case 0:
      return { ...nothingLater(0), hasLength };
    case 1:
      return allLater;
    case 2:
      return { ...asOfSomeMoment(random), hasLength };
    case 3:
      return { ...byPart(pageBytes, random), hasLength };
    default:
      return { ...byPart(sectorBytes, random), tornSectors: () => random.below(256), hasLength };
  }
}

function asOfSomeMoment(random: Random): Omit<FileOutcome, "hasLength"> {
  let moment: number | undefined;
  const writesKept = (times: readonly number[]): number => {
    // The first query is for the file's length or its first page, whose writes span the time since the last sync.
    moment ??= times[random.below(times.length)] ?? undefined;
    return moment === undefined ? 0 : times.filter((time) => time <= moment!).length;
  };
  return { writesKept, tornSectors: () => 0, lengthBetween: (shorter) => shorter };
}

function byPart(partBytes: number, random: Random): Omit<FileOutcome, "hasLength"> {
  return {
    writesKept: (times) => random.below(times.length + 1),
    tornSectors: () => 0,
    lengthBetween(shorter, longer) {
      const parts = Math.ceil((longer - shorter) / partBytes);
      return Math.min(longer, shorter + random.below(parts + 1) * partBytes);
    },
  };
}
