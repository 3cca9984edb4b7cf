// Writes zeros ahead of the WAL's end, in the background. A durable write into blocks that were written before changes
// no metadata of the file, so the file system need not commit its journal: 110 µs instead of 180 µs where this was
// measured. It also shows that a disk is filling up megabytes before the WAL gets there.
import type { DiskFile } from "../../platform/base/index.ts";
import { isDiskFull } from "./errors.ts";
import { zeroAheadBytes, zeroStepBytes } from "./limits.ts";

const zeros = Buffer.alloc(zeroStepBytes);

interface ZeroAheadOptions {
  /** Where the WAL ends in the file: everything after it is zeros or holes. */
  readonly from: number;
  /** Size of the file; nothing is written past it. */
  readonly to: number;
  /** The disk is too full for more zeros. Zeroing has stopped; the WAL may keep writing while it can. */
  readonly onFull: (error: unknown) => void;
}

export class ZeroAhead {
  readonly #file: DiskFile;
  readonly #options: ZeroAheadOptions;
  /** Everything before it has been written, with records or zeros; everything from it on may be a hole. */
  #frontier: number;
  /** Where the records end. */
  #end: number;
  #step: Promise<void> | undefined;
  /** Records are about to be written past the frontier: no step starts until they are. */
  #givesWay = false;
  /** The last write was so large that zeros would double the work of the disk and save little. */
  #isBulk = false;
  #stopped = false;
  #failure: unknown;

  constructor(file: DiskFile, options: ZeroAheadOptions) {
    this.#file = file;
    this.#options = options;
    this.#frontier = options.from;
    this.#end = options.from;
  }

  /**
   * Await this before writing records up to `end`: no zeros will overwrite them.
   * @throws The error of a failed background sync; the disk cannot be trusted then.
   */
  async makeWay(end: number): Promise<void> {
    if (this.#step !== undefined && end > this.#frontier) {
      this.#givesWay = true;
      await this.#step;
      this.#givesWay = false;
    }
    if (this.#failure !== undefined) throw this.#failure;
    this.#frontier = Math.max(this.#frontier, end);
  }

  /** Call this once records are written up to `end`. */
  follow(end: number): void {
    this.#isBulk = end - this.#end >= zeroStepBytes;
    this.#end = end;
    this.#continue();
  }

  #continue(): void {
    if (this.#step !== undefined || this.#givesWay || this.#stopped || this.#isBulk) return;
    if (this.#frontier - this.#end >= zeroAheadBytes || this.#frontier >= this.#options.to) return;
    this.#step = this.#zero().finally(() => {
      this.#step = undefined;
      this.#continue();
    });
  }

  /** Stops the work; resolves once no write is in progress. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#step;
  }

  async #zero(): Promise<void> {
    const bytes = Math.min(zeroStepBytes, this.#options.to - this.#frontier);
    try {
      await this.#file.write(zeros.subarray(0, bytes), this.#frontier);
      await this.#file.sync();
      this.#frontier += bytes;
    } catch (error) {
      this.#stopped = true;
      if (isDiskFull(error)) this.#options.onFull(error);
      else this.#failure = error;
    }
  }
}
