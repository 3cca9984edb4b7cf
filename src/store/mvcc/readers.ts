import type { Clock, Timer } from "../../platform/base/index.ts";

/** A compaction does not wait for a client's reader that has read nothing for this long. */
export const readerStallMs = 10_000;
/** A compaction waits at most this long for a client's reader, even if the reader is making progress. */
export const readerWaitMsMax = 300_000;

/** A read that spans several event loop ticks and still needs a revision. */
export interface OpenReader {
  /** The lowest revision that the reader still needs. */
  revision: number;
  /** Whether a compaction may close the reader. This is set if a client controls how fast it reads. */
  readonly isRevocable: boolean;
  /** Whether the reader has made progress since a waiting compaction last checked. */
  wasUsed: boolean;
  isOpen: boolean;
  close(): void;
}

/** Delays compaction until readers that started earlier no longer need what it removes. */
export class Readers {
  readonly #clock: Pick<Clock, "after">;
  readonly #open = new Set<OpenReader>();
  /** Wakes the waiting compaction. One callback is enough, because compactions run one at a time. */
  #wake: (() => void) | undefined;
  #isStopped = false;

  constructor(clock: Pick<Clock, "after">) {
    this.#clock = clock;
  }

  open(revision: number, { isRevocable } = { isRevocable: false }): OpenReader {
    const reader: OpenReader = {
      revision,
      isRevocable,
      wasUsed: true,
      isOpen: true,
      close: () => {
        reader.isOpen = false;
        if (this.#open.delete(reader)) this.#wake?.();
      },
    };
    this.#open.add(reader);
    return reader;
  }

  /** Resolves once no open reader needs anything below the revision, or after `stop`. */
  async passed(revision: number): Promise<void> {
    const blocking = () => this.#open.values().filter((reader) => reader.revision < revision);
    let timer: Timer | undefined;
    const revokeLater = (waitedMs: number): void => {
      for (const reader of blocking()) reader.wasUsed = false;
      if (!blocking().some((reader) => reader.isRevocable)) return;
      timer = this.#clock.after(readerStallMs, () => {
        const isOverdue = waitedMs + readerStallMs >= readerWaitMsMax;
        for (const reader of blocking()) if (reader.isRevocable && (isOverdue || !reader.wasUsed)) reader.close();
        revokeLater(waitedMs + readerStallMs);
      });
    };
    while (!this.#isStopped && !blocking().next().done) {
      if (timer === undefined) revokeLater(0);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    timer?.cancel();
  }

  /** Ends the wait in `passed` when the store closes. This is safe because compaction then removes nothing more. */
  stop(): void {
    this.#isStopped = true;
    this.#wake?.();
  }
}
