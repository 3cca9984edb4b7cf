/** The interval at which a member checks whether its TLS files need an update, and a proxy waits for a member. */
export const pollIntervalMs = 600;

/** The bounds of the exponential backoff after a failed renewal. */
export const retryMinMs = 1_000;
export const retryMaxMs = 3_600_000;

/** A member that cannot renew reports that after this time. A new one gets the CA from the others within seconds. */
export const obstacleGraceMs = 10_000;

/** A member compares its copy of the CA with those of the other members after each change, and at this interval. */
export const compareIntervalMs = 60_000;
/** The delay before the CA is sent again to a member after a failed request. */
export const resendMs = 1_000;

/** The lifetime of a provisional certificate. A member issues one if its own is unusable and it has no leader. */
export const provisionalLifetimeMs = 3_600_000;

/** A clock that is wrong for a shorter time makes the CA drop no record. */
export const wrongClockMsMax: number = 7 * 24 * 3_600_000;
/** The number of earlier certificates that a proxy keeps. */
export const spareCertificatesMax = 8;

/** The maximum sizes of a proxy's request and of the member's response, which includes the CRL. */
export const proxyRequestBytesMax = 64 * 1024;
export const proxyResponseBytesMax = 16 * 1024 * 1024;
export const proxyTimeoutMs = 15_000;
/** The delay before a proxy retries a failed update. It doubles up to the refresh interval. */
export const proxyRetryMs = 5_000;
/** A proxy queries a member after this many refresh intervals even without a change, in case the CA lost its record. */
export const quietIntervalsMax = 120;

/** The requests of proxies that share one write of the CA. They hold its lock for a few milliseconds each. */
export const batchSizeMax = 512;
/** How long a batch collects requests, by the CA's records: writing and replicating them takes proportional time. */
export const batchPause = { perThousandMs: 500, maxMs: 4_000 } as const;
