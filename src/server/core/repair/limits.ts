/** A machine that needs more repairs than this within the window is assumed to have a failing disk. */
export const repairsMaxDefault = 3;
export const repairWindowMs = 7 * 24 * 3_600_000;
/** Repairs that are remembered. New WAL segments are begun beyond the limit too. */
export const repairsKeptMax = 20;

/** Bytes that a member reads for scrubbing, and that it hashes on average, in one `--data-check-interval`. */
export const scrubBytesPerInterval = 512 << 20;
export const hashBytesPerInterval = 256 << 20;

/** The first checks come early, because files are most often changed while the member is stopped. */
export const firstCheckMsMax = 60_000;

/** The pause between attempts doubles from the first value. At a start it is limited to the second. */
export const retryMsMin = 500;
export const startRetryMsMax = 8_000;

/** A difference counts once this many comparisons have shown it, without one in between that found none. */
export const confirmationsMin = 3;
