export type SpanAttributes = Readonly<Record<string, string | number>>;

/** A call, as the collector gets it. */
export interface Span {
  /** 16 bytes. */
  readonly traceId: Buffer;
  /** 8 bytes. */
  readonly spanId: Buffer;
  /** Empty for the first span of a trace. */
  readonly parentSpanId: Buffer;
  readonly name: string;
  /** Nanoseconds since the Unix epoch. */
  readonly startNs: bigint;
  readonly endNs: bigint;
  readonly attributes: SpanAttributes;
  readonly isFailed: boolean;
}
