/** How often a member looks at its files and the clock. */
export const pollIntervalMs = 600;

/** After a failure, the pause before the next attempt doubles between these. */
export const retryMinMs = 1_000;
export const retryMaxMs = 3_600_000;

/** A member compares its CA with another one's after each change, and this often without one. */
export const compareIntervalMs = 60_000;
/** Pause after a member did not respond. */
export const resendMs = 1_000;

/** Lifetime of a certificate that a member issues to itself without a leader, since its own is unusable. */
export const provisionalLifetimeMs = 3_600_000;

/** A proxy's request, and the member's response with the CRL. */
export const proxyRequestBytesMax = 64 * 1024;
export const proxyResponseBytesMax = 16 * 1024 * 1024;
export const proxyTimeoutMs = 15_000;
/** Pause of a proxy after no member has responded, unless its refresh interval is shorter. */
export const proxyRetryMs = 5_000;
