/** The interval at which a member or proxy checks whether its TLS files need an update. */
export const pollIntervalMs = 600;

/** The bounds of the exponential backoff after a failed renewal. */
export const retryMinMs = 1_000;
export const retryMaxMs = 3_600_000;

/** A member compares its copy of the CA with those of the other members after each change, and at this interval. */
export const compareIntervalMs = 60_000;
/** The delay before the CA is sent again to a member after a failed request. */
export const resendMs = 1_000;

/** The lifetime of a provisional certificate. A member issues one if its own is unusable and it has no leader. */
export const provisionalLifetimeMs = 3_600_000;

/** The maximum sizes of a proxy's request and of the member's response, which includes the CRL. */
export const proxyRequestBytesMax = 64 * 1024;
export const proxyResponseBytesMax = 16 * 1024 * 1024;
export const proxyTimeoutMs = 15_000;
/** The delay before a proxy retries a failed update, unless its refresh interval is shorter. */
export const proxyRetryMs = 5_000;
