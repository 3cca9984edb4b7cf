/** The times that decide when a client retries, and when it leaves a member. */
export const policyLimits = {
  /** The pause after a failure doubles from the first value to the maximum (clientv3: defaultBackoffWaitBetween). */
  backoffMs: 25,
  backoffMsMax: 1_000,
  /** If a member has not responded after this time, the next one is tried as well. */
  staggerMs: 250,
  /** How long a call waits for a member that shows progress, before it goes to any that accepts connections. */
  progressWaitMs: 1_000,
  /** A member is probed when a call has waited this long. */
  overdueMs: 500,
  /** The interval of probes while only streams are open, whose silence is normal. */
  streamProbeMs: 2_000,
  /**
   * A connection is silent if a probe takes longer. The time doubles with each such probe, so that the clients of a
   * cluster that is merely slow stop dialling.
   */
  silenceMs: 1_000,
  silenceMsMax: 8_000,
  /** A probe waits behind pending requests, which are assumed to leave at 1 Mbit/s or more. */
  slowLinkBytesPerMs: 125,
  /** A connection that receives this much while a probe waits is busy, not silent. Pings alone stay below it. */
  busyBytes: 4_096,
  /** A silent connection that does not recover within this time is given up. */
  recoveryMs: 10_000,
  /** How long a write may still wait at a stalled member after another one has shown progress. */
  writeGraceMs: 1_500,
  /** Logins in a row for one stream, about 2 s. A new JWT becomes invalid at once while users are being changed. */
  loginsMax: 8,
} as const;
