// Limits of recorded changes.

/** A file that has reached this size is followed by another one. */
export const changeFileBytesMax = 64 << 20;
/** A frame holds one answer of a watch, which no server makes larger than this. */
export const frameBytesMax = 1 << 30;
export const readBlockBytes = 1 << 20;
/** How long recorded changes may stay unsynced: they can be asked for again. */
export const syncEveryMs = 1_000;
/** How often the server is asked whether there is anything else, which bounds what `restore --at` can reach. */
export const askEveryMs = 5_000;
/** A server that says nothing for this long is given up. */
export const silenceMsMax = 30_000;
/** Pauses between attempts to reach a server. */
export const retryMs = { first: 500, most: 30_000 } as const;
/** Leases whose terms are remembered as recorded. */
export const knownLeasesMax = 1_000_000;
/** Questions for terms of leases at a time. */
export const leaseQuestionsMax = 100;

// Limits of copies elsewhere.

/** Larger files are sent in parts of this size, each with its own attempts. S3 takes 10,000 parts. */
export const partBytes = 16 << 20;
export const attemptsMax = 5;
export const copyRetryMs = { first: 500, most: 10_000 } as const;
/** A connection on which nothing happens for this long is given up. */
export const idleMsMax = 60_000;
/** Answers other than files. */
export const answerBytesMax = 16 << 20;
/** How often a growing file of changes is copied again. */
export const copyChangesEveryMs = 60_000;
/** A command may take this long for one file. */
export const commandMsMax = 6 * 60 * 60 * 1_000;
