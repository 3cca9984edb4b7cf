// A block without live records is never needed, so damage in it must stop nothing.
import type { Bitmap } from "./bitmap.ts";
import type { DirectorySize, SegmentDirectory } from "./directory.ts";

/** Scans read this much at a time. */
const scanBytes = 256 << 10;

/** The records of a segment at one moment. The directory may have grown since. */
export interface LiveRecords extends DirectorySize {
  readonly directory: SegmentDirectory;
  readonly dead: Bitmap;
}

export function hasLiveRecord({ directory, records, dead }: LiveRecords, block: number): boolean {
  const end = Math.min(records, directory.firstOfBlock(block + 1));
  for (let ordinal = directory.firstOfBlock(block); ordinal < end; ordinal++) if (!dead.has(ordinal)) return true;
  return false;
}

/** The blocks with live records, in ranges that can each be read at once. */
export function* liveRuns(live: LiveRecords): Generator<readonly [first: number, end: number], void> {
  const { directory, blocks } = live;
  for (let first = 0, end = 1; first < blocks; first = end++) {
    if (!hasLiveRecord(live, first)) continue;
    const isShort = (): boolean => directory.blockStart(end) - directory.blockStart(first) < scanBytes;
    while (end < blocks && isShort() && hasLiveRecord(live, end)) end++;
    yield [first, end];
  }
}
