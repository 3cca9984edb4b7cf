// All limits of the WAL on disk, in bytes unless the name says otherwise.
import { assert } from "../../platform/base/index.ts";

/** Size at which a segment is full and the next one begins (etcd's SegmentSizeBytes: 64 MB, not MiB). */
export const segmentBytesDefault = 64_000_000;

/** The copies of segments with a torn tail that are kept. Each crash may leave one. */
export const brokenCopiesMax = 3;

/**
 * The most that is ever written but not yet durable. A crash can tear only the bytes of one unfinished write, so valid
 * records further than this after a hole were acknowledged, and the hole is corruption rather than a torn write.
 */
export const writeBytesMax = 8 * 1024 * 1024;

/**
 * Large appends are split into "runs" with at most this much entry data, which takes about 5 ms to encode. An entry
 * that is larger forms a run of its own.
 */
export const runBytesDefault = 2 * 1024 * 1024;

/** Records that only advance the commit index are written without a sync, until they exceed this size. */
export const unsyncedBytesMax = 64 * 1024;

/** The limit on encoded records that wait for the current write. Raft's flow control stays far below it. */
export const pendingBytesMax = 512 * 1024 * 1024;

/** An output buffer that a large batch has grown past this is dropped after use. */
export const bufferKeepBytes = 4 * 1024 * 1024;

/** Initial size of an output buffer. */
export const bufferFirstBytes = 256 * 1024;

/** This much is read, verified and decoded per event loop tick. It takes 2 ms, or 5 ms in a cold process. */
export const readSliceBytes = 512 * 1024;

/** After the disk was full, a test write of this size must succeed before the WAL accepts appends again. */
export const recoverProbeBytes = 1024 * 1024;

/** The smallest unit that a disk writes atomically; etcd's rule for torn writes uses it. */
export const sectorBytes = 512;

assert(2 * runBytesDefault <= bufferKeepBytes, "the buffer of a run is reused");
assert(unsyncedBytesMax <= writeBytesMax, "unsynced records fit into one write");
assert(segmentBytesDefault % 8 === 0, "a segment holds whole frames");
