import {
  assert,
  type Disk,
  emptyMarker,
  type Logger,
  MarkerFile,
  markerNames,
  type ReadOnlyDisk,
} from "../../../platform/base/index.ts";
import type { BackendError } from "../backend-error.ts";
import type { LevelOperation } from "../level-port.ts";
import { findByRevision } from "./directory.ts";
import { HistoryView } from "./history-view.ts";
import { groupPieces, type OutlinePiece } from "./outline.ts";
import { cutBlocks } from "./records.ts";
import { Segment } from "./segment.ts";
import { parseSegmentName, type SegmentFile, type SegmentHost } from "./segment-file.ts";
import { Verdicts } from "./verdicts.ts";

/**
 * A segment is sealed at this size. Larger segments would take longer to rewrite, as each process does with one.
 * Smaller segments would need more file descriptors.
 */
export const segmentBytesDefault = 32 << 20;
/** A segment is also sealed at this many records, so that sealing and replacing it do not block the event loop. */
export const segmentRecordsMax = 1 << 17;

/** A file with this name exists while damage is known. It makes the next process verify everything. */
export const suspectName = markerNames.verify;

/** Lets garbage collection coordinate with the MVCC store, which buffers new records and refers to blocks. */
export interface HistoryObserver {
  /** Must append all buffered records. The observer's next append must begin a new block. */
  flush(): void;
  /**
   * Called when adjacent segments have been replaced. `successor` has their live records, and is undefined if there
   * were none. The old segments must not be read once the returned promise has settled.
   */
  replaced(segments: readonly Segment[], successor: Segment | undefined): Promise<void>;
}

/** The records of all revisions. Changes become durable with the backend's next commit. */
export interface HistoryLog {
  /** The segments in revision order. */
  readonly segments: readonly Segment[];
  /** Returns the segment that will receive the next block. A new one joins `segments` with its first record. */
  prepareBlock(): Segment;
  /**
   * Appends whole records, as a new block or to the last one. The bytes must not change afterwards.
   * @returns the segment whose last block has them
   */
  append(records: Buffer, isNewBlock: boolean): Segment;
  /** Appends any number of whole records, cutting them into new blocks. */
  appendBlocks(records: Buffer): void;
  /** Seals the segment that receives appends, if it has records. The next append must begin a new block. */
  seal(): void;
  /** Removes a live record, and returns its size. The space is returned later, by garbage collection. */
  remove(main: number, sub: number): number;
  isRemoved(main: number, sub: number): boolean;
  view(): HistoryView;
  /** Replaces the previous observer. Returns an unsubscribe function. */
  observe(observer: HistoryObserver): () => void;
}

export interface SegmentLogOptions {
  readonly disk: Disk;
  readonly dir: string;
  readonly segmentBytes: number;
  readonly logger: Pick<Logger, "warn"> | undefined;
  /** Whether to leave the marker file alone. @default false */
  readonly isReadOnly?: boolean;
}

/** The changes of the history since the last batch. */
export interface SegmentChanges {
  /** The descriptors to write to LevelDB. The value is undefined for a segment that no longer exists. */
  readonly descriptors: readonly { readonly key: Buffer; readonly value: Buffer | undefined }[];
  /** To be written unchanged and in order, in the same batch. */
  readonly outlines: readonly LevelOperation[];
  readonly bytes: number;
  /** Writes and syncs the segment files. It must succeed before the descriptors are written, and may be retried. */
  write(): Promise<void>;
}

/**
 * Manages the segment files that hold the history of one database. Only the active segment receives appends. The
 * descriptors in LevelDB decide which files belong to the history and how much of each is committed, so a file's bytes
 * must be durable before its descriptor is written. See docs/internals/storage.md.
 */
export class SegmentLog implements HistoryLog {
  readonly segments: Segment[] = [];
  readonly verdicts: Verdicts;
  readonly #options: SegmentLogOptions;
  readonly #host: SegmentHost;
  /** Includes the files of removed segments that a view still reads. */
  readonly #files = new Set<SegmentFile>();
  readonly #changed = new Set<Segment>();
  #removed: Segment[] = [];
  /** Pieces of outlines whose segments release 1.1 has removed. */
  #stalePieces: OutlinePiece[] = [];
  #active: Segment | undefined;
  #observer: HistoryObserver | undefined;
  #lastNumber = 0;
  #appendedBytes = 0;
  #closedBy: (() => BackendError) | undefined;

  constructor(options: SegmentLogOptions) {
    this.#options = options;
    const marker = new MarkerFile(options.disk, `${options.dir}/${suspectName}`, emptyMarker);
    this.verdicts = new Verdicts(options.isReadOnly ? undefined : marker, options.logger);
    this.#host = {
      disk: options.disk,
      dir: options.dir,
      assertReadable: () => {
        if (this.#closedBy !== undefined) throw this.#closedBy();
      },
      onDamage: (name, error) => this.verdicts.add(name, error),
    };
  }

  /** Opens the stored segments. @throws {BackendError} */
  async load(
    descriptors: AsyncIterable<readonly { readonly key: Buffer; readonly value: Buffer }[]>,
    outlinePieces: readonly OutlinePiece[] = [],
  ): Promise<void> {
    const pieces = groupPieces(outlinePieces);
    await this.verdicts.load();
    // All descriptors are read before any is used, because a stale one is detected only at the end of the bucket.
    for (const { key, value } of (await Array.fromAsync(descriptors)).flat()) {
      const segment = this.#track(new Segment(this.#host, key.readUInt32BE()));
      await segment.load(value, pieces.get(segment.number) ?? []);
      pieces.delete(segment.number);
      this.segments.push(segment);
    }
    this.#stalePieces = [...pieces.values()].flat();
    this.segments.sort(({ directory: a }, { directory: b }) => a.mains[0]! - b.mains[0]! || a.subs[0]! - b.subs[0]!);
    for (const { number } of await this.#listFiles()) this.#lastNumber = Math.max(this.#lastNumber, number);
  }

  /**
   * Removes segment files that are not part of the history, which a crash or an error can leave behind. No descriptor
   * on disk may refer to them, and no rewrite may be in progress.
   */
  async removeUnlisted(): Promise<void> {
    const { disk, dir } = this.#options;
    const files = await this.#listFiles();
    // The set is built after the directory was read, because an append may have added a segment meanwhile.
    const listed = new Set(this.segments.map(({ number }) => number));
    for (const { name, number } of files) {
      if (!listed.has(number)) await disk.remove(`${dir}/${name}`);
    }
  }

  async #listFiles(): Promise<{ readonly name: string; readonly number: number }[]> {
    return (await this.#options.disk.readDirectory(this.#options.dir)).flatMap(({ name }) => {
      const number = parseSegmentName(name);
      return number === undefined ? [] : [{ name, number }];
    });
  }

  get segmentBytes(): number {
    return this.#options.segmentBytes;
  }

  /** The segment that receives appends, or undefined if the next append will create one. */
  get active(): Segment | undefined {
    return this.#active;
  }

  /** Bytes appended since `takeChanges` or `takeAppends`. */
  get appendedBytes(): number {
    return this.#appendedBytes;
  }

  prepareBlock(): Segment {
    if (this.#active !== undefined && this.#isFull(this.#active)) this.seal();
    this.#active ??= this.createSegment();
    return this.#active;
  }

  seal(): void {
    const segment = this.#active;
    if (segment === undefined || segment.directory.records === 0) return;
    segment.seal();
    this.#changed.add(segment);
    this.#active = undefined;
  }

  append(records: Buffer, isNewBlock: boolean): Segment {
    const segment = isNewBlock ? this.prepareBlock() : this.#active;
    assert(segment !== undefined, "a segment begins with a block");
    if (segment.directory.records === 0) this.segments.push(segment);
    segment.append(records, isNewBlock);
    this.#changed.add(segment);
    this.#appendedBytes += records.length;
    return segment;
  }

  #isFull({ directory }: Segment): boolean {
    return directory.dataBytes >= this.#options.segmentBytes || directory.records >= segmentRecordsMax;
  }

  appendBlocks(records: Buffer): void {
    for (const block of cutBlocks(records)) this.append(block, true);
  }

  remove(main: number, sub: number): number {
    const segment = findByRevision(this.segments, main, sub)!;
    this.#changed.add(segment);
    return segment.remove(segment.directory.find(main, sub));
  }

  isRemoved(main: number, sub: number): boolean {
    const segment = findByRevision(this.segments, main, sub);
    const ordinal = segment?.directory.find(main, sub) ?? -1;
    return ordinal >= 0 && segment!.dead.has(ordinal);
  }

  view(): HistoryView {
    return new HistoryView(this.segments);
  }

  /** The segments that no longer change. */
  viewSealed(): HistoryView {
    return new HistoryView(this.segments.filter(({ isSealed }) => isSealed));
  }

  observe(observer: HistoryObserver): () => void {
    this.#observer = observer;
    return () => {
      if (this.#observer === observer) this.#observer = undefined;
    };
  }

  takeChanges(): SegmentChanges {
    const changed = [...this.#changed];
    const descriptors = [
      ...changed.map((segment) => ({ key: descriptorKey(segment), value: segment.describe() })),
      ...this.#removed.map((segment) => ({ key: descriptorKey(segment), value: undefined })),
    ];
    const outlines = [
      ...this.#stalePieces.splice(0).map(([key]) => ({ type: "del" as const, key })),
      ...changed.flatMap((segment) => segment.updateOutline()),
      ...this.#removed.flatMap(({ outline }) => outline.remove()),
    ];
    const appends = this.takeAppends();
    this.#changed.clear();
    this.#removed = [];
    return { descriptors, outlines, ...appends };
  }

  /**
   * Prepares a write of the appended bytes alone. The segments stay marked as changed, because the bytes are not
   * committed until their descriptors are written.
   */
  takeAppends(): Pick<SegmentChanges, "bytes" | "write"> {
    const ends = [...this.#changed].map(({ file }) => ({ file, end: file.byteLength }));
    const bytes = this.#appendedBytes;
    this.#appendedBytes = 0;
    const write = async (): Promise<void> => {
      for (const { file, end } of ends) await file.writeUpTo(end);
    };
    return { bytes, write };
  }

  /** An empty segment that is not part of the history yet. */
  createSegment(): Segment {
    return this.#track(new Segment(this.#host, ++this.#lastNumber));
  }

  #track(segment: Segment): Segment {
    for (const file of this.#files) if (file.isClosed) this.#files.delete(file);
    this.#files.add(segment.file);
    return segment;
  }

  /** Ends the appends to the active segment, so that it can be rewritten. */
  endActive(): void {
    this.#observer?.flush();
    this.#active = undefined;
  }

  /**
   * Replaces adjacent segments by one with their live records, whose file is durable. The caller removes the old files
   * once the next batch is durable.
   */
  async replace(segments: readonly Segment[], successor: Segment | undefined): Promise<void> {
    const successors = successor === undefined ? [] : [successor];
    this.segments.splice(this.segments.indexOf(segments[0]!), segments.length, ...successors);
    for (const segment of segments) this.#changed.delete(segment);
    for (const segment of successors) this.#changed.add(segment);
    this.#removed.push(...segments);
    await this.#observer?.replaced(segments, successor);
  }

  /** Verifies the segments. They are opened by name, as the next start will open them. @throws {BackendError} */
  async scrub(disk: ReadOnlyDisk): Promise<void> {
    for (const segment of [...this.segments]) await this.#scrubSegment(segment, disk);
  }

  async #scrubSegment(segment: Segment, disk: ReadOnlyDisk): Promise<void> {
    const { file } = segment;
    if (file.pendingBytes === file.byteLength) return;
    const source = await disk.open(`${this.#options.dir}/${file.name}`, "existing").catch((error: Error) => {
      this.#host.assertReadable();
      // Garbage collection may have removed the segment since the scrub began.
      if (!this.segments.includes(segment)) return undefined;
      throw file.classifyOpenError(error);
    });
    if (source !== undefined) await segment.verify(source).finally(() => source.close());
  }

  /** For each file, a function that verifies it both through `disk` and through the descriptor that reads use. */
  listChecks(disk: ReadOnlyDisk): Map<string, () => Promise<void>> {
    const check = async (segment: Segment): Promise<void> => {
      await this.#scrubSegment(segment, disk);
      if (!this.segments.includes(segment)) return;
      segment.file.retain();
      await segment.verify().finally(() => segment.file.release());
    };
    return new Map(this.segments.map((segment) => [segment.file.name, () => check(segment)]));
  }

  /** @param error creates the error for later reads */
  rejectReads(error: () => BackendError): void {
    this.#closedBy ??= error;
  }

  /** Closes all files, and rejects later reads. */
  async close(error: () => BackendError): Promise<void> {
    this.rejectReads(error);
    await this.verdicts.close();
    await Promise.all([...this.#files].map((file) => file.close()));
  }
}

function descriptorKey({ number }: Segment): Buffer {
  const key = Buffer.allocUnsafe(4);
  key.writeUInt32BE(number);
  return key;
}
