// Large appends, such as those to a follower that is catching up, are written in runs: while one is written the next
// one is encoded, in short event loop ticks and in reused buffers.
import type { Entry, HardState } from "../../raft/index.ts";

export interface AppendBatch {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  /** Whether even a new commit index alone is synced. */
  readonly mustSync?: boolean;
}

/** Appends one run; resolves when it is durable. */
type AppendRun = (run: AppendBatch) => Promise<void>;

/** Whether the entries take more than one run. */
export function isLong(entries: readonly Entry[], runBytes: number): boolean {
  return endOfRun(entries, 0, runBytes) < entries.length;
}

/**
 * Resolves when the whole batch is durable. A crash or a failure may leave some of its runs: each is a valid batch of
 * its own.
 * @param hardStateNow the hard state of the WAL, which may change meanwhile
 */
export async function appendInRuns(
  { entries, hardState }: AppendBatch,
  into: { readonly runBytes: number; readonly append: AppendRun; hardStateNow(): HardState },
): Promise<void> {
  let written: Promise<void> = Promise.resolve();
  for (let start = 0; start < entries.length;) {
    const end = endOfRun(entries, start, into.runBytes);
    const run = entries.slice(start, end);
    const state = end < entries.length ? stateUpTo(run.at(-1)!.index, hardState, into.hardStateNow()) : hardState;
    const next = into.append({ entries: run, hardState: state });
    // If the previous run fails, this one fails too and is never awaited, so prevent an unhandled rejection.
    next.catch(() => undefined);
    await written;
    written = next;
    start = end;
  }
  await written;
}

/**
 * Returns the exclusive end of the run that begins at `start`. A run has at least one entry, even if it is too large.
 */
function endOfRun(entries: readonly Entry[], start: number, runBytes: number): number {
  let bytes = 0;
  let end = start;
  do {
    bytes += entries[end++]?.data.length ?? 0;
  } while (end < entries.length && bytes + entries[end]!.data.length <= runBytes);
  return end;
}

/** Returns the hard state for an intermediate run. The commit index is capped, as it must not exceed the last entry. */
function stateUpTo(lastIndex: number, wanted: HardState | undefined, now: HardState): HardState | undefined {
  if (wanted === undefined) return undefined;
  return { ...wanted, commit: Math.max(now.commit, Math.min(wanted.commit, lastIndex)) };
}
