import type { MonotonicMs } from "../ports.ts";
import { ManualClock } from "./manual-clock.ts";

/** Longer than any time slice. */
const readingMs = 1_000;

/**
 * A clock that counts the work between yields. Every reading ends the current time slice, so sliced work yields
 * wherever it can, and `workMax` is the largest piece that cannot be interrupted.
 */
export class SliceMeter extends ManualClock {
  yields = 0;
  workTotal = 0;
  workMax = 0;
  #work = 0;
  #readings = 0;

  /** Call this for the units of work, such as items or bytes. */
  count(units = 1): void {
    this.#work += units;
    this.workTotal += units;
    this.workMax = Math.max(this.workMax, this.#work);
  }

  override monotonicMs(): MonotonicMs {
    return super.monotonicMs() + readingMs * this.#readings++;
  }

  override yield(): Promise<void> {
    this.yields++;
    this.#work = 0;
    return super.yield();
  }
}
