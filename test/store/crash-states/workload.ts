import type { Random } from "../../../src/platform/base/index.ts";
import type { Harness } from "./harness.ts";
import type { RecordedDirectory } from "./recorder/recorder.ts";

/** A harness with a scratch directory for this workload only. */
export interface Workbench extends Omit<Harness, "dispose"> {
  readonly random: Random;
}

/** What was recorded, and how to check that a cut lost nothing. */
export interface Recording {
  /** Directories that lose power together. */
  readonly directories: readonly RecordedDirectory[];
  /** Times at which something was promised: some cuts come right after them. */
  readonly moments?: readonly number[];
  /**
   * @param paths of the directories as a power cut at `cutMs` leaves them; the check may write to them
   * @returns what is wrong with them; [] if nothing is
   */
  check(paths: readonly string[], cutMs: number): Promise<readonly string[]>;
}

export interface Workload {
  readonly name: string;
  /** Whether it also needs upstream etcd. */
  readonly needsUpstream?: boolean;
  record(workbench: Workbench): Promise<Recording>;
}
