/** Limits and delays of the gateway. */
export const gatewayLimits = {
  /** Clients connected at a time; further ones are disconnected at once. */
  connectionsMax: 50_000,
  /** Time for an endpoint to accept a connection; then it counts as failed. */
  dialMaxMs: 5_000,
  /** Idle time after which the kernel checks whether the other side still exists (Go: 15 s). */
  keepAliveIdleMs: 15_000,
  /** How long one side may take to end the connection after the other has. */
  halfClosedMaxMs: 10 * 60_000,
  /** Time for open connections to end when the gateway stops. */
  stopGraceMs: 300,
} as const;
