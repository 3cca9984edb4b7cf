// Encodes spans as an ExportTraceServiceRequest of OTLP, the protocol of OpenTelemetry collectors.
import { otlp } from "../../wire/protobuf/index.ts";
import type { Span, SpanAttributes } from "./span.ts";

function toKeyValues(attributes: SpanAttributes): otlp.KeyValue[] {
  return Object.entries(attributes).map(([key, value]) => {
    const fields = typeof value === "string" ? { stringValue: value } : { intValue: value };
    return otlp.KeyValue.create({ key, value: otlp.AnyValue.create(fields) });
  });
}

function toOtlpSpan({ traceId, spanId, parentSpanId, name, startNs, endNs, attributes, isFailed }: Span): otlp.Span {
  return otlp.Span.create({
    traceId,
    spanId,
    parentSpanId,
    name,
    kind: otlp.SpanKind.SERVER,
    startTimeUnixNano: startNs,
    endTimeUnixNano: endNs,
    attributes: toKeyValues(attributes),
    status: isFailed ? otlp.Status.create({ code: otlp.StatusCode.ERROR }) : undefined,
  });
}

/** `resource` describes this process, `scope` the part of it that makes the spans. */
export function encodeSpans(
  spans: readonly Span[],
  { resource, scope }: { readonly resource: SpanAttributes; readonly scope: string },
): Buffer {
  const scopeSpans = otlp.ScopeSpans.create({
    scope: otlp.InstrumentationScope.create({ name: scope }),
    spans: spans.map(toOtlpSpan),
  });
  const resourceSpans = otlp.ResourceSpans.create({
    resource: otlp.Resource.create({ attributes: toKeyValues(resource) }),
    scopeSpans: [scopeSpans],
  });
  return otlp.ExportTraceServiceRequest.encode(
    otlp.ExportTraceServiceRequest.create({ resourceSpans: [resourceSpans] }),
  );
}
