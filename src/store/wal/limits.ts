// All limits of the WAL on disk, in bytes unless the name says otherwise.
import { assert } from "../../platform/base/index.ts";

/** Size at which a segment is full and the next one begins (etcd's SegmentSizeBytes: 64 MB, not MiB). */
export const segmentBytesDefault = 64_000_000;

/**
 * The most that is ever written but not yet durable. A crash can tear only the bytes of one unfinished write, so valid
 * records further than this after a hole were acknowledged, and the hole is corruption rather than a torn write.
 */
export const writeBytesMax = 8 * 1024 * 1024;

/**
 * Entry data that is encoded at once: 5 ms of work. More is written in chunks ("runs") of this size, each of them one
 * write, unless a single entry is larger.
 */
export const runBytesDefault = 2 * 1024 * 1024;

/** Unsynced records of a new commit index in the page cache; past this the next one is made durable. */
export const unsyncedBytesMax = 64 * 1024;

/** Encoded records that wait while a write runs. Raft's own flow control keeps far below it. */
export const pendingBytesMax = 512 * 1024 * 1024;

/** An output buffer that a large batch has grown past this is dropped after use. */
export const bufferKeepBytes = 4 * 1024 * 1024;

/** Initial size of an output buffer. */
export const bufferFirstBytes = 256 * 1024;

/** Bytes read, checked and decoded between two event loop ticks: 2 ms of work, 5 in a cold process. */
export const readSliceBytes = 512 * 1024;

/** How much a disk that was full must accept before the WAL is written again. */
export const recoverProbeBytes = 1024 * 1024;

/** The smallest unit that a disk writes atomically; etcd's rule for torn writes uses it. */
export const sectorBytes = 512;

assert(2 * runBytesDefault <= bufferKeepBytes, "the buffer of a run is reused");
assert(unsyncedBytesMax <= writeBytesMax, "unsynced records fit into one write");
assert(segmentBytesDefault % 8 === 0, "a segment holds whole frames");
