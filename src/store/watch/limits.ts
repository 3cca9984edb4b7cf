import { assert } from "../../platform/base/index.ts";

/** Revisions that one step of catching up reads (etcd: watchBatchMaxRevs). */
export const catchUpRevisionsMax = 1_000;

/**
 * Payload bytes after which such a step ends, or a few thousand small changes. One revision is never cut, so a step may
 * read more.
 */
export const catchUpBytesMax = 1024 * 1024;

/** Evicted pages that one step loads. A revision that needs more gets them. */
export const catchUpPagesMax = 64;

/**
 * Watchers that get a change at once, in the turn that applies it. If there are more, they read it from the history, in
 * later turns.
 */
export const toldAtOnceMax = 2_000;

/**
 * Watchers that one step of catching up takes from the many that fell behind together, or from a stream that has ended.
 */
export const watchersPerStep = 100;

/** Watchers on one stream; further create requests are refused. etcd has no such limit. */
export const watchersPerStreamMax = 100_000;

/** A watcher that allows it gets larger responses in fragments: above the request limit plus gRPC's overhead (etcd). */
export const fragmentOverheadBytes = 512 * 1024;

assert(catchUpBytesMax >= 64 * 1024, "a step of catching up reads at least a page");
