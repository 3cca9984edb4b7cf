import type { MemberOptions } from "../core/index.ts";

const mib = 1024 * 1024;
/** The memory that a member needs in addition to its caches, for the runtime, its code and LevelDB. */
export const runtimeBytes = 96 * mib;
/** The kernel caches the segments too, so this need not grow with the database. */
const pageCache = { share: 1 / 8, min: 4 * mib, max: 64 * mib };
const raftLog = { share: 1 / 16, min: 4 * mib, max: 256 * mib };
const backendBacklog = { share: 1 / 64, min: 2 * mib, max: 64 * mib };
const v2History = { share: 1 / 20, min: 8 * mib, max: 256 * mib };

type CacheSizes = Required<
  Pick<MemberOptions, "pageCacheBytesMax" | "logBytesMax" | "backendBacklogBytesMax" | "v2HistoryBytesMax">
>;

/** Sizes of a member's caches and queues for a memory limit. */
export function cacheSizes(limitBytes: number): CacheSizes {
  const size = ({ share, min, max }: typeof raftLog): number =>
    Math.min(max, Math.max(min, Math.floor((limitBytes - runtimeBytes) * share)));
  return {
    pageCacheBytesMax: size(pageCache),
    logBytesMax: size(raftLog),
    backendBacklogBytesMax: size(backendBacklog),
    v2HistoryBytesMax: size(v2History),
  };
}
