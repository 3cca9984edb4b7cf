// Writes batches to segment files, one after the other, and tracks where the WAL ends on disk.
import type { Clock, Disk, DiskFile, Logger } from "../../platform/base/index.ts";
import { WalError } from "./errors.ts";
import { FilePipeline } from "./file-pipeline.ts";
import { recoverProbeBytes, writeBytesMax } from "./limits.ts";
import type { LogPosition, WriteBatch } from "./write-batch.ts";

/** A slower write is logged as a warning, as in etcd. */
const slowWriteMs = 1000;

export interface WalWrite {
  readonly bytes: number;
  readonly durationMs: number;
  readonly durable: boolean;
}

interface LogWriterOptions {
  readonly disk: Disk;
  readonly dir: string;
  readonly segmentBytes: number;
  readonly clock: Clock;
  readonly logger: Logger | undefined;
  readonly onWrite: ((write: WalWrite) => void) | undefined;
}

export class LogWriter {
  readonly #options: LogWriterOptions;
  readonly #pipeline: FilePipeline;
  #file: DiskFile;
  #durable: LogPosition;

  /** Takes over `file`, whose log ends at `position`. */
  constructor(file: DiskFile, position: LogPosition, options: LogWriterOptions) {
    this.#file = file;
    this.#durable = position;
    this.#options = options;
    this.#pipeline = new FilePipeline(options.disk, options);
  }

  /** Where the WAL ends on disk. */
  get durable(): LogPosition {
    return this.#durable;
  }

  /** Starts to create the next segment, unless that has already begun. */
  prepareSegment(): void {
    this.#pipeline.prepare((error) => {
      const { dir, logger } = this.#options;
      logger?.warn("failed to prepare the next WAL segment", { dir, error: String(error) });
    });
  }

  /** Writes the batch's new bytes without a sync. They stay in the batch, and the next durable write repeats them. */
  async writeUnsynced(batch: WriteBatch): Promise<void> {
    const bytes = batch.encoder.bytes(batch.writtenBytes);
    const position = batch.start.offset + batch.writtenBytes;
    batch.writtenBytes += bytes.length;
    const startMs = this.#options.clock.monotonicMs();
    await this.#file.write(bytes, position);
    this.#report({ bytes: bytes.length, startMs, durable: false });
  }

  /** Makes the whole batch durable, in a new segment if it begins one. */
  async writeDurably(batch: WriteBatch): Promise<void> {
    const bytes = batch.encoder.bytes();
    const startMs = this.#options.clock.monotonicMs();
    if (batch.opensSegment) await this.#writeSegment(batch, bytes);
    else await writeDurable(this.#file, bytes, batch.start.offset);
    this.#durable = batch.end;
    this.#report({ bytes: bytes.length, startMs, durable: true });
  }

  /**
   * After a write failed because the disk was full: truncates what it may have left, and tests whether a megabyte can
   * be written. Nothing durable is touched.
   */
  async recover(): Promise<void> {
    const { offset } = this.#durable;
    await this.#pipeline.discard();
    await this.#file.truncate(offset);
    await this.#file.sync();
    await this.#file.writeDurable(Buffer.alloc(recoverProbeBytes), offset);
    await this.#file.truncate(Math.max(this.#options.segmentBytes, offset));
    await this.#file.sync();
  }

  async close(): Promise<void> {
    await this.#pipeline.discard();
    await this.#file.close();
  }

  /**
   * The segment is renamed only once its first records are durable, so a named segment always has a complete header.
   */
  async #writeSegment(batch: WriteBatch, bytes: Buffer): Promise<void> {
    const { disk, dir } = this.#options;
    const full = this.#file;
    const spare = await this.#pipeline.take();
    try {
      await full.truncate(this.#durable.offset);
      // A salvage takes preallocated zeros as proof that no later segment is missing.
      if (this.#durable.offset < this.#options.segmentBytes) await full.sync();
      await writeDurable(spare.file, bytes, 0);
      await disk.rename(spare.path, batch.start.segment.path);
    } catch (error) {
      await spare.file.close();
      throw error;
    }
    this.#file = spare.file;
    await disk.syncDirectory(dir).catch((cause: unknown) => {
      // The error is wrapped to make it fatal, because it is unknown whether the rename would survive a crash.
      throw new WalError("io", `Cannot make a segment's name durable in ${dir}`, { cause });
    });
    await full.close();
  }

  #report(write: { bytes: number; startMs: number; durable: boolean }): void {
    const { clock, logger, onWrite } = this.#options;
    const { bytes, durable } = write;
    const durationMs = clock.monotonicMs() - write.startMs;
    onWrite?.({ bytes, durationMs, durable });
    if (durationMs > slowWriteMs)
      logger?.warn("slow fdatasync", { took_ms: durationMs, expected_ms: slowWriteMs, bytes });
  }
}

/** Syncs after every `writeBytesMax` bytes, because tail repair assumes that a crash cannot tear more than that. */
async function writeDurable(file: DiskFile, bytes: Buffer, position: number): Promise<void> {
  for (let at = 0; at < bytes.length; at += writeBytesMax)
    await file.writeDurable(bytes.subarray(at, at + writeBytesMax), position + at);
}
