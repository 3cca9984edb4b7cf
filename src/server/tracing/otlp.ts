// Encodes spans as an ExportTraceServiceRequest of OTLP, the protocol of OpenTelemetry collectors.
import { sizeVarint, writeVarint } from "../../wire/protobuf/index.ts";
import type { Span, SpanAttributes } from "./span.ts";

const wireType = { varint: 0, fixed64: 1, delimited: 2 } as const;
const serverKind = 2;
const errorStatus = 2;

function varint(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(sizeVarint(value));
  writeVarint(value, bytes, 0);
  return bytes;
}

function tag(field: number, type: number): Buffer {
  return varint((field << 3) | type);
}

function delimited(field: number, content: Buffer | string): Buffer {
  const bytes = typeof content === "string" ? Buffer.from(content) : content;
  return Buffer.concat([tag(field, wireType.delimited), varint(bytes.length), bytes]);
}

function number(field: number, value: number): Buffer {
  return Buffer.concat([tag(field, wireType.varint), varint(value)]);
}

function fixed64(field: number, value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(value);
  return Buffer.concat([tag(field, wireType.fixed64), bytes]);
}

/** Repeated KeyValue: 1 key, 2 value, which is one of 1 string_value and 3 int_value. */
function attributes(field: number, values: SpanAttributes): Buffer[] {
  return Object.entries(values).map(([key, value]) => {
    const encoded = typeof value === "string" ? delimited(1, value) : number(3, value);
    return delimited(field, Buffer.concat([delimited(1, key), delimited(2, encoded)]));
  });
}

/** Span: 1 trace_id, 2 span_id, 4 parent_span_id, 5 name, 6 kind, 7 start, 8 end, 9 attributes, 15 status. */
function encodeSpan(span: Span): Buffer {
  return Buffer.concat([
    delimited(1, span.traceId),
    delimited(2, span.spanId),
    delimited(4, span.parentSpanId),
    delimited(5, span.name),
    number(6, serverKind),
    fixed64(7, span.startNs),
    fixed64(8, span.endNs),
    ...attributes(9, span.attributes),
    ...(span.isFailed ? [delimited(15, number(3, errorStatus))] : []),
  ]);
}

/** `resource` describes this process, `scope` the part of it that makes the spans. */
export function encodeSpans(
  spans: readonly Span[],
  { resource, scope }: { readonly resource: SpanAttributes; readonly scope: string },
): Buffer {
  const scopeSpans = Buffer.concat([
    delimited(1, delimited(1, scope)),
    ...spans.map((span) => delimited(2, encodeSpan(span))),
  ]);
  const resourceSpans = Buffer.concat([delimited(1, Buffer.concat(attributes(1, resource))), delimited(2, scopeSpans)]);
  return delimited(1, resourceSpans);
}
