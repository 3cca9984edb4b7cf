/** A received checkpoint file is written in blocks of this size: one is filled while another is written. */
export const receivedBlockBytes = 1 << 20;

/**
 * Received checkpoint files are synced in groups of this size while the next ones arrive, because the first fsync
 * writes the file system metadata for the whole group. Up to twice as many files are open.
 */
export const filesSyncedTogether = 32;

/** Checkpoint files that are linked or examined concurrently. */
export const filesAtOnceMax = 32;

/** Bytes of a batch copied for LevelDB's thread before yielding to the event loop. */
export const batchSliceBytesMax = 1 << 20;
/** Fixed cost of an operation, expressed as the number of bytes that take as long to copy. */
export const operationCostBytes = 512;
