import { assert } from "../../platform/base/index.ts";

/** Revisions that one step of catching up reads (etcd: watchBatchMaxRevs). */
export const catchUpRevisionsMax = 1_000;

/**
 * Such a step ends with the revision that reaches this many bytes, or a few thousand small changes. Previous key-values
 * count, and so do the pages that they are loaded with.
 */
export const catchUpBytesMax = 1024 * 1024;

/** A revision that goes on after this many bytes is large: it is not built whole, but sent as the client takes it. */
export const wholeRevisionBytesMax: number = 2 * 1024 * 1024;

/** If a watcher wants no more than this of a large revision, it is read only once. */
export const gatheredBytesMax: number = 256 * 1024;

/** Events with previous key-values that are kept for other watchers that lag as far. */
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

/** A watcher that allows it gets larger responses in fragments: above the request limit plus gRPC's overhead (etcd). */
export const fragmentOverheadBytes = 512 * 1024;

assert(catchUpBytesMax >= 64 * 1024, "a step of catching up reads at least a page");
