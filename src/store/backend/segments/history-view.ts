import type { SharedFiles } from "../shared-files.ts";
import { Bitmap } from "./bitmap.ts";
import { findByRevision, type SegmentDirectory } from "./directory.ts";
import { type Segment, scanBytes } from "./segment.ts";

interface ViewedSegment {
  readonly segment: Segment;
  readonly directory: SegmentDirectory;
  /** The next four fields are copied when the view is created, because the segment may change later. */
  readonly records: number;
  readonly blocks: number;
  readonly fileBytes: number;
  readonly dead: Bitmap;
}

/**
 * The live records of some segments at one moment. Later appends, compactions and garbage collection do not change it.
 * Close it soon: until then the disk keeps segments that were removed since.
 */
export class HistoryView {
  readonly #viewed: readonly ViewedSegment[];
  #isClosed = false;

  constructor(segments: readonly Segment[]) {
    this.#viewed = segments.map((segment) => {
      const { directory, file } = segment;
      const { records, blocks } = directory;
      file.retain();
      return { segment, directory, records, blocks, fileBytes: file.byteLength, dead: new Bitmap(segment.dead.bytes) };
    });
  }

  /** Leaves a record out of this view only. */
  skip(main: number, sub: number): void {
    const viewed = findByRevision(this.#viewed, main, sub);
    const ordinal = viewed?.directory.find(main, sub) ?? -1;
    if (ordinal >= 0 && ordinal < viewed!.records) viewed!.dead.add(ordinal, viewed!.records);
  }

  /** Revisions that compaction has removed from the segments since the view was created. */
  *removedSince(): Generator<readonly [main: number, sub: number], void> {
    for (const { segment, directory, dead } of this.#viewed) {
      for (const ordinal of segment.dead.without(dead)) yield [directory.mains[ordinal]!, directory.subs[ordinal]!];
    }
  }

  /**
   * All records in order, verified, in chunks of whole records. Each chunk's memory belongs to the caller.
   * @throws {BackendError}
   */
  async *records(): AsyncGenerator<Buffer, void> {
    for (const viewed of this.#viewed) {
      const { segment, directory, blocks } = viewed;
      for (let first = 0, end = 1; first < blocks; first = end++) {
        if (!hasLiveRecord(viewed, first)) continue;
        const isShort = (): boolean => directory.blockStart(end) - directory.blockStart(first) < scanBytes;
        while (end < blocks && isShort() && hasLiveRecord(viewed, end)) end++;
        yield keepLive(await segment.readBlocks(first, end), { viewed, first, end });
      }
    }
  }

  /** Exposes the segments as files to send to another member. Closing the result also closes the view. */
  asFiles(): SharedFiles {
    const byName = new Map(this.#viewed.map(({ segment }) => [segment.file.name, segment]));
    return {
      files: this.#viewed.map(({ segment, fileBytes }) => ({ name: segment.file.name, sizeBytes: fileBytes })),
      open: async (name) => {
        const segment = byName.get(name)!;
        // The sender verifies the segment, because the receiver would notice a damaged value only when it is read.
        await segment.verify();
        const read = (into: Buffer, position: number) => segment.file.read(into, position).then(() => into.length);
        return { read, close: () => Promise.resolve() };
      },
      close: () => this.close(),
    };
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await Promise.all(this.#viewed.map(({ segment }) => segment.file.release()));
  }
}

function hasLiveRecord({ directory, records, dead }: ViewedSegment, block: number): boolean {
  const end = Math.min(records, directory.firstOfBlock(block + 1));
  for (let ordinal = directory.firstOfBlock(block); ordinal < end; ordinal++) if (!dead.has(ordinal)) return true;
  return false;
}

/** Moves the live records of the blocks [first, end) to the start of `bytes`, and returns that part. */
function keepLive(
  bytes: Buffer,
  { viewed, first, end }: { readonly viewed: ViewedSegment; readonly first: number; readonly end: number },
): Buffer {
  const { directory, records, dead } = viewed;
  const base = directory.blockStart(first);
  const endOrdinal = Math.min(records, directory.firstOfBlock(end));
  let keptBytes = 0;
  for (let ordinal = directory.firstOfBlock(first); ordinal < endOrdinal; ordinal++) {
    const from = directory.start(ordinal) - base;
    while (ordinal < endOrdinal && !dead.has(ordinal)) ordinal++;
    const to = directory.start(ordinal) - base;
    if (from > keptBytes) bytes.copyWithin(keptBytes, from, to);
    keptBytes += to - from;
  }
  return bytes.subarray(0, keptBytes);
}
