import type { SharedFiles } from "../shared-files.ts";
import { Bitmap } from "./bitmap.ts";
import { findByRevision } from "./directory.ts";
import { type LiveRecords, liveRuns } from "./live-blocks.ts";
import type { Segment } from "./segment.ts";

/** The sizes and the bitmap are copied when the view is created, because the segment may change later. */
interface ViewedSegment extends LiveRecords {
  readonly segment: Segment;
  readonly fileBytes: number;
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
      for (const [first, end] of liveRuns(viewed)) {
        yield keepLive(await viewed.segment.readBlocks(first, end), { viewed, first, end });
      }
    }
  }

  /** Exposes the segments as files to send to another member. Closing the result also closes the view. */
  asFiles(): SharedFiles {
    const byName = new Map(this.#viewed.map((viewed) => [viewed.segment.file.name, viewed]));
    return {
      files: this.#viewed.map(({ segment, fileBytes }) => ({ name: segment.file.name, sizeBytes: fileBytes })),
      open: async (name) => {
        const viewed = byName.get(name)!;
        // The sender verifies the segment, because the receiver would notice a damaged value only when it is read.
        await viewed.segment.verify(undefined, viewed);
        const read = (into: Buffer, position: number) => readForSending(viewed, into, position).then(() => into.length);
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

/** If a part of the file is unreadable, its dead blocks become zeros. Otherwise they stay, as 1.1 verifies them. */
async function readForSending(viewed: ViewedSegment, into: Buffer, position: number): Promise<void> {
  const { segment, directory, records, fileBytes } = viewed;
  if ((await segment.file.tryRead(into, position)) === undefined) return;
  into.fill(0);
  const live = [...liveRuns(viewed)].map((blocks) => blocks.map((block) => directory.blockStart(block)));
  for (const [start, end] of [...live, [directory.start(records), fileBytes]]) {
    const from = Math.max(start!, position);
    const to = Math.min(end!, position + into.length);
    if (from < to) await segment.file.read(into.subarray(from - position, to - position), from);
  }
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
