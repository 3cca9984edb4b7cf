import { assert } from "../../platform/base/index.ts";

/** Revisions that one step of catching up reads (etcd: watchBatchMaxRevs). */
export const catchUpRevisionsMax = 1_000;

/**
 * Payload bytes after which such a step ends, or a few thousand small changes. One revision is never split, so a step
 * may read more.
 */
export const catchUpBytesMax = 1024 * 1024;

/** Evicted pages that one step loads. A revision that needs more gets them. */
export const catchUpPagesMax = 64;

/**
 * Maximum number of watchers notified synchronously, in the tick that applies a change. Any others read the change from
 * the history in later ticks.
 */
export const syncNotifyWatchersMax = 2_000;

/** Watchers that one catch-up step moves out of an unsynced batch, or removes from a closed stream. */
export const watchersPerStep = 100;

/** Watchers on one stream; further create requests are rejected. etcd has no such limit. */
export const watchersPerStreamMax = 100_000;

/** A watcher that allows it gets larger responses in fragments: above the request limit plus gRPC's overhead (etcd). */
export const fragmentOverheadBytes = 512 * 1024;

assert(catchUpBytesMax >= 64 * 1024, "a step of catching up reads at least a page");
