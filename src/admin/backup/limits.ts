// Limits of recorded changes and of copies.

/** Size at which a new change file is started. */
export const changeFileBytesMax = 64 << 20;
/** A frame holds one watch response. No server sends a larger one. */
export const frameBytesMax = 1 << 30;
export const readBlockBytes = 1 << 20;
/** How long recorded changes may stay unsynced. Lost changes can be fetched again. */
export const syncEveryMs = 1_000;
/** Interval between progress requests. Bounds how recent a time `restore --at` can reach. */
export const progressEveryMs = 5_000;
/** Timeout for a server that sends nothing. */
export const silenceMsMax = 30_000;
/** Pauses between attempts to reach a server. */
export const retryMs = { first: 500, most: 5_000 } as const;
/** Longest pause between attempts at a backup that the recorder needs. */
export const backupRetryMsMax = 300_000;
/** The number of interim backups that keep their snapshots. */
export const interimBackupsMax = 3;
/** The number of older interim backups that also keep their snapshots, because their changes follow a gap. */
export const gapBackupsMax = 3;
/** The pause after an interim backup, if one, two, or more were taken within `interimWindowMs`. */
export const interimPausesMs = [60_000, 5 * 60_000, 60 * 60_000] as const;
export const interimWindowMs = 4 * 60 * 60_000;
/** The recorder is reported as lagging once it is more than this far behind the cluster. */
export const recorderLagMsMax = 60_000;
/** Maximum number of leases tracked as having a recorded TTL. */
export const knownLeasesMax = 1_000_000;
/** Maximum number of concurrent lease TTL requests. */
export const leaseRequestsMax = 100;

/** A timestamp that is more than this far ahead of this machine's clock is attributed to a wrong clock. */
export const clockErrorMsMax = 60_000;
/** The maximum number of snapshots to take from one member while compactions prevent comparing the hashes. */
export const snapshotAttemptsMax = 3;

/** The space that stays free for a member's WAL: eight segments of 64 MiB. */
export const memberWalBytes = 512 << 20;

/** The longest time between two backups of the daily timer. */
export const dailyPauseMsMax = 25 * 60 * 60 * 1_000;
/** The search for another history looks back over that time, but no further than this many backups. */
export const lookBackBackupsMax = 8;

// Limits of remote copies.

/** Larger files are uploaded in parts of this size, each retried separately. S3 allows 10,000 parts. */
export const partBytes = 16 << 20;
export const attemptsMax = 5;
export const copyRetryMs = { first: 500, most: 10_000 } as const;
/** While copies fail or gaps repeat, a backup counts as the next daily one once the last of those is this old. */
export const copyRetryAgeMsMax = 23 * 60 * 60 * 1_000;
/** Idle timeout of a connection. */
export const idleMsMax = 60_000;
/** Maximum size of a response, except for file downloads. */
export const responseBytesMax = 16 << 20;
/** The size of the first page of a listing that starts after some name. A search mostly needs only one name. */
export const searchKeysMax = 10;
/** How long a backup waits for the listing of the copies, which it uses to choose a name that sorts last. */
export const namingWaitMsMax = 15_000;
/** The recorder lists the copies again after this many rounds. */
export const roundsPerListingMax = 60;
/** Frames without changes are copied once they have this size, after about an hour. */
export const quietBytesMax = 10 << 10;
/** Maximum number of concurrent downloads from a bucket. */
export const downloadsMax = 8;
/** How often new changes are copied. */
export const copyChangesEveryMs = 60_000;
/** Timeout of the copy command, per file. */
export const commandMsMax = 6 * 60 * 60 * 1_000;
