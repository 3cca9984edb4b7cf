import { type Clock, isDiskFull } from "../../platform/base/index.ts";
import type { LevelOperation, LevelPort } from "./level-port.ts";
import type { SegmentChanges } from "./segments/segment-log.ts";

/** Retry interval while the disk is full. */
const fullDiskRetryMs = 1_000;

/** Called with the error when the disk is full, and with undefined when it has free space again. */
export type FullListeners = Set<(error: Error | undefined) => void>;

interface BatchWriterOptions {
  /** Times the retries on a full disk. Without a clock, a full disk fails the write like any other error. */
  readonly clock: Clock | undefined;
  readonly fullListeners: FullListeners;
  /** Makes everything that LevelDB has written durable, in all of its logs. */
  makeDurable(): Promise<void>;
}

interface PreparedBatch {
  readonly segments: Pick<SegmentChanges, "write">;
  readonly operations: readonly LevelOperation[];
  /** The combined size of the segment changes and the LevelDB operations. */
  readonly bytes: number;
}

/** Writes batches to the segments and LevelDB, one at a time, and waits while the disk is full. */
export class BatchWriter {
  readonly #level: LevelPort;
  readonly #clock: Clock | undefined;
  readonly #fullListeners: FullListeners;
  readonly #makeDurable: () => Promise<void>;
  #isDiskFull = false;
  #isStopped = false;
  /** Cancels the wait before the next retry on a full disk. */
  #endPause: (() => void) | undefined;

  constructor(level: LevelPort, { clock, fullListeners, makeDurable }: BatchWriterOptions) {
    this.#level = level;
    this.#clock = clock;
    this.#fullListeners = fullListeners;
    this.#makeDurable = makeDurable;
  }

  /**
   * Retries until the disk has free space.
   * @throws LevelDB's error; for a full disk only after `stop` was called
   */
  write({ segments, operations, bytes }: PreparedBatch, sync: boolean): Promise<void> {
    return this.retry({
      bytes,
      write: async () => {
        // The segments go first, because LevelDB's log may become durable at any time and must only describe durable
        // records.
        await segments.write();
        await this.#level.batch(operations, { sync });
        if (sync) await this.#makeDurable();
      },
    });
  }

  /** Runs a repeatable write. If the disk is full, waits until there is room for `bytes` and tries again. */
  async retry({ bytes, write }: Pick<SegmentChanges, "bytes" | "write">): Promise<void> {
    for (;;) {
      try {
        await write();
        break;
      } catch (error) {
        if (this.#clock === undefined || !isDiskFull(error)) throw error;
        this.#notify(error as Error);
        do {
          await this.#pause(this.#clock);
          if (this.#isStopped) throw error;
        } while (!(await this.#level.recover(bytes)));
      }
    }
    this.#notify(undefined);
  }

  /** Stops waiting for a full disk. */
  stop(): void {
    this.#isStopped = true;
    this.#endPause?.();
  }

  #notify(error: Error | undefined): void {
    const isFull = error !== undefined;
    if (isFull === this.#isDiskFull) return;
    this.#isDiskFull = isFull;
    for (const listener of this.#fullListeners) listener(error);
  }

  async #pause(clock: Clock): Promise<void> {
    // If `stop` was called during the write, there was no pause to cancel yet, so none may start now.
    if (this.#isStopped) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = clock.after(fullDiskRetryMs, resolve);
    this.#endPause = resolve;
    await promise;
    timer.cancel();
    this.#endPause = undefined;
  }
}
