/** Limits and delays of traces. Those of the queue are the defaults of OpenTelemetry's SDKs. */
export const tracingLimits = {
  /** Spans that wait for the collector; further ones are dropped. */
  queuedSpansMax: 2_048,
  /** The maximum number of spans in one export request. */
  batchSpansMax: 512,
  /** Longest time that a span waits for its batch to fill. */
  batchMs: 5_000,
  /** Pause before a batch is sent again; it doubles with each failure. */
  retryMs: 5_000,
  retryMsMax: 30_000,
  /** The timeout of an export request. */
  exportMaxMs: 10_000,
  /** The timeout of the last export request, when the member stops. */
  lastExportMaxMs: 1_000,
} as const;
