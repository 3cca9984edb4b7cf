/** A machine that needs more repairs than this within the window is assumed to have a failing disk. */
export const repairsMaxDefault = 3;
export const repairWindowMs = 7 * 24 * 3_600_000;

/** Bytes that a member reads for scrubbing, and that it hashes on average, in one `--data-check-interval`. */
export const scrubBytesPerInterval = 512 << 20;
export const hashBytesPerInterval = 256 << 20;

/** The first checks come early, because files are most often changed while the member is stopped. */
export const firstCheckMsMax = 60_000;

/** The pause between attempts starts at `retryMsMin` and doubles. During startup, `startRetryMsMax` caps it. */
export const retryMsMin = 500;
export const startRetryMsMax = 4_000;

/** A member acts on a difference after this many comparisons have found it, with no confirmation in between. */
export const confirmationsMin = 3;

/** An inspection, or a plan that has failed, is repeated after this many times its own duration. */
export const pausePerAttempt = 4;
export const attemptPauseMsMax = 30_000;
/** A remedy is shown once it has applied for this long. Until then the other members may still be starting. */
export const remedyDelayMs = 3_000;
/** Room for LevelDB's own files in a new backend, and for the writes that arrive during a repair. */
export const spareBytes = 8 << 20;
