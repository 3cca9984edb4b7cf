import { writesV2Key } from "../../../store/snapshot/index.ts";
import { readCommitted } from "../../../store/wal/index.ts";
import type { Replayable } from "./facts.ts";
import type { DataPlace } from "./inspect-log.ts";

/** Verifies how far back from `lastIndex` the WAL's committed entries reach. */
export async function findReplayable({ disk, clock, dirs }: DataPlace, lastIndex: number): Promise<Replayable> {
  let [fromIndex, bytes, reached] = [0, 0, 0];
  for await (const entries of readCommitted(disk, { dir: dirs.wal, clock, lastIndex })) {
    for (const entry of entries) {
      if (entry.index !== reached + 1) [fromIndex, bytes] = [entry.index - 1, 0];
      if (fromIndex === 0 && writesV2Key(entry)) fromIndex = 1;
      bytes += entry.data.length;
      reached = entry.index;
      if (reached % 1_000 === 0) await clock.yield();
    }
  }
  return reached === lastIndex ? { fromIndex, bytes } : { fromIndex: lastIndex, bytes: 0 };
}
