/** The span of the client that a call belongs to. */
interface TraceContext {
  readonly traceId: Buffer;
  readonly spanId: Buffer;
  /** The client records the trace. */
  readonly isSampled: boolean;
}

const form = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const nothing = /^0+$/;

/** Reads a `traceparent` header (W3C Trace Context); undefined if it is missing or invalid. */
export function parseTraceparent(text: string | undefined): TraceContext | undefined {
  const match = text === undefined ? null : form.exec(text);
  if (match === null) return undefined;
  const [, version, traceId = "", spanId = "", flags = "", rest] = match;
  // Later versions may add fields.
  if (version === "ff" || (version === "00" && rest !== undefined)) return undefined;
  if (nothing.test(traceId) || nothing.test(spanId)) return undefined;
  return {
    traceId: Buffer.from(traceId, "hex"),
    spanId: Buffer.from(spanId, "hex"),
    isSampled: (Number.parseInt(flags, 16) & 1) === 1,
  };
}
