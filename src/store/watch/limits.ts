import { assert } from "../../platform/base/index.ts";

/** Revisions that one step of catching up reads (etcd: watchBatchMaxRevs). */
export const catchUpRevisionsMax = 1_000;

/**
 * A catch-up step ends with the revision that reaches this many bytes, which equals a few thousand small changes.
 * Previous key-values count towards the limit, and so do the pages that must be loaded for them.
 */
export const catchUpBytesMax = 1024 * 1024;

/** One step examines at most this many keys in the index, which takes up to 3 ms. A wider range needs a scan. */
export const lookupKeysMax = 16_384;

/** A new watcher with more changed keys begins with a step of a scan, which finds its share of all changes. */
export const firstLookupKeysMax = 1_024;

/** A range that has at least this share of all changes is cheaper to scan, and the scan can be shared. */
export const scannedShareMin: number = 1 / 8;

/** Examining this many keys in the index costs less than a step of a scan. */
export const lookupKeysPerScan = 128;

/** The same for the response that one watcher gets in such a step. */
export const lookupKeysPerResponse = 4;

/** Lagging watchers that are sorted together, in about a millisecond. */
export const watchersPerRound = 2_048;

/** A revision with further events after this many bytes is streamed at the client's pace (see `LargeRevision`). */
export const wholeRevisionBytesMax: number = 2 * 1024 * 1024;

/** A watcher's events from a large revision are buffered up to this size, which saves reading them twice. */
export const gatheredBytesMax: number = 256 * 1024;

/** The limit on encoded events with prev_kv that are cached for other watchers at the same revision. */
export const sharedEventBytesMax: number = 8 * 1024 * 1024;

/**
 * Maximum number of watchers notified synchronously, in the tick that applies a change. Any others read the change from
 * the history in later ticks.
 */
export const syncNotifyWatchersMax = 2_000;

/** Watchers that one catch-up step moves out of an unsynced batch, or removes from a closed stream. */
export const watchersPerStep = 100;

/** The memory of a watcher, besides its keys. */
export const watcherBytes = 1024;

/** Watchers on one stream; further create requests are rejected. etcd has no such limit. */
export const watchersPerStreamMax = 100_000;

/** As in etcd, the fragment size is the request size limit plus this allowance for gRPC's overhead. */
export const fragmentOverheadBytes = 512 * 1024;

assert(catchUpBytesMax >= 64 * 1024, "a step of catching up reads at least a page");
