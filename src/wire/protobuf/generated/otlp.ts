// Generated from proto/otlp.proto by scripts/codegen.ts. Do not edit: change the source and run `npm run codegen`.
import { writeBytesBefore, writeRawBefore } from "../bytes.ts";
import { type AnyCodec, type AnyMessage, type Codec, defineCodec } from "../codec.ts";
import { emptyBytes, emptyList } from "../empty.ts";
import { type Reader, type UnknownRuns } from "../reader.ts";
import { sizeText, writeTextBefore } from "../text.ts";
import { sizeDelimited, sizeVarint, writeVarintBefore } from "../varint.ts";

export const SpanKind = { UNSPECIFIED: 0, SERVER: 2 } as const;
/** A decoder keeps numbers that have no name here. */
export type SpanKind = (typeof SpanKind)[keyof typeof SpanKind];

export const StatusCode = { UNSET: 0, ERROR: 2 } as const;
/** A decoder keeps numbers that have no name here. */
export type StatusCode = (typeof StatusCode)[keyof typeof StatusCode];

export interface ExportTraceServiceRequest extends AnyMessage {
  readonly resourceSpans: readonly ResourceSpans[];
}

export const ExportTraceServiceRequest: Codec<ExportTraceServiceRequest> = defineCodec({
  name: "otlp.ExportTraceServiceRequest",
  fields: [
    {
      protoName: "resource_spans",
      name: "resourceSpans",
      number: 1,
      type: "message",
      codec: () => ResourceSpans,
      repeated: true,
      presence: "implicit",
    },
  ],
  create(fields: Partial<ExportTraceServiceRequest> = {}): ExportTraceServiceRequest {
    return {
      resourceSpans: fields.resourceSpans ?? emptyList,
      unknown: fields.unknown,
    };
  },
  size(message: ExportTraceServiceRequest): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    for (const item of message.resourceSpans) size += 1 + sizeDelimited(ResourceSpans.size(item));
    return size;
  },
  writeBefore(message: ExportTraceServiceRequest, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    for (let i = message.resourceSpans.length - 1; i >= 0; i--) {
      const end = at;
      at = ResourceSpans.writeBefore(message.resourceSpans[i]!, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): ExportTraceServiceRequest {
    let resourceSpans: ResourceSpans[] | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.ExportTraceServiceRequest");
      switch (tag) {
        case 10: {
          const outer = reader.enter("otlp.ExportTraceServiceRequest.resource_spans");
          (resourceSpans ??= []).push(ResourceSpans.read(reader));
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, ExportTraceServiceRequest);
      }
    }
    return { resourceSpans: resourceSpans ?? emptyList, unknown: reader.unknown(runs) };
  },
});

export interface ResourceSpans extends AnyMessage {
  readonly resource: Resource | undefined;
  readonly scopeSpans: readonly ScopeSpans[];
}

export const ResourceSpans: Codec<ResourceSpans> = defineCodec({
  name: "otlp.ResourceSpans",
  fields: [
    { protoName: "resource", name: "resource", number: 1, type: "message", codec: () => Resource, repeated: false, presence: "explicit" },
    { protoName: "scope_spans", name: "scopeSpans", number: 2, type: "message", codec: () => ScopeSpans, repeated: true, presence: "implicit" },
  ],
  create(fields: Partial<ResourceSpans> = {}): ResourceSpans {
    return {
      resource: fields.resource,
      scopeSpans: fields.scopeSpans ?? emptyList,
      unknown: fields.unknown,
    };
  },
  size(message: ResourceSpans): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.resource !== undefined) size += 1 + sizeDelimited(Resource.size(message.resource));
    for (const item of message.scopeSpans) size += 1 + sizeDelimited(ScopeSpans.size(item));
    return size;
  },
  writeBefore(message: ResourceSpans, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    for (let i = message.scopeSpans.length - 1; i >= 0; i--) {
      const end = at;
      at = ScopeSpans.writeBefore(message.scopeSpans[i]!, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 18;
    }
    if (message.resource !== undefined) {
      const end = at;
      at = Resource.writeBefore(message.resource, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): ResourceSpans {
    let resource: Resource | undefined;
    let scopeSpans: ScopeSpans[] | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.ResourceSpans");
      switch (tag) {
        case 10: {
          const outer = reader.enter("otlp.ResourceSpans.resource");
          resource = Resource.read(reader);
          reader.leave(outer);
          break;
        }
        case 18: {
          const outer = reader.enter("otlp.ResourceSpans.scope_spans");
          (scopeSpans ??= []).push(ScopeSpans.read(reader));
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, ResourceSpans);
      }
    }
    return { resource, scopeSpans: scopeSpans ?? emptyList, unknown: reader.unknown(runs) };
  },
});

/** The process that made the spans. */
export interface Resource extends AnyMessage {
  readonly attributes: readonly KeyValue[];
}

export const Resource: Codec<Resource> = defineCodec({
  name: "otlp.Resource",
  fields: [{ protoName: "attributes", name: "attributes", number: 1, type: "message", codec: () => KeyValue, repeated: true, presence: "implicit" }],
  create(fields: Partial<Resource> = {}): Resource {
    return {
      attributes: fields.attributes ?? emptyList,
      unknown: fields.unknown,
    };
  },
  size(message: Resource): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    for (const item of message.attributes) size += 1 + sizeDelimited(KeyValue.size(item));
    return size;
  },
  writeBefore(message: Resource, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    for (let i = message.attributes.length - 1; i >= 0; i--) {
      const end = at;
      at = KeyValue.writeBefore(message.attributes[i]!, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): Resource {
    let attributes: KeyValue[] | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.Resource");
      switch (tag) {
        case 10: {
          const outer = reader.enter("otlp.Resource.attributes");
          (attributes ??= []).push(KeyValue.read(reader));
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, Resource);
      }
    }
    return { attributes: attributes ?? emptyList, unknown: reader.unknown(runs) };
  },
});

export interface ScopeSpans extends AnyMessage {
  readonly scope: InstrumentationScope | undefined;
  readonly spans: readonly Span[];
}

export const ScopeSpans: Codec<ScopeSpans> = defineCodec({
  name: "otlp.ScopeSpans",
  fields: [
    { protoName: "scope", name: "scope", number: 1, type: "message", codec: () => InstrumentationScope, repeated: false, presence: "explicit" },
    { protoName: "spans", name: "spans", number: 2, type: "message", codec: () => Span, repeated: true, presence: "implicit" },
  ],
  create(fields: Partial<ScopeSpans> = {}): ScopeSpans {
    return {
      scope: fields.scope,
      spans: fields.spans ?? emptyList,
      unknown: fields.unknown,
    };
  },
  size(message: ScopeSpans): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.scope !== undefined) size += 1 + sizeDelimited(InstrumentationScope.size(message.scope));
    for (const item of message.spans) size += 1 + sizeDelimited(Span.size(item));
    return size;
  },
  writeBefore(message: ScopeSpans, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    for (let i = message.spans.length - 1; i >= 0; i--) {
      const end = at;
      at = Span.writeBefore(message.spans[i]!, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 18;
    }
    if (message.scope !== undefined) {
      const end = at;
      at = InstrumentationScope.writeBefore(message.scope, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): ScopeSpans {
    let scope: InstrumentationScope | undefined;
    let spans: Span[] | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.ScopeSpans");
      switch (tag) {
        case 10: {
          const outer = reader.enter("otlp.ScopeSpans.scope");
          scope = InstrumentationScope.read(reader);
          reader.leave(outer);
          break;
        }
        case 18: {
          const outer = reader.enter("otlp.ScopeSpans.spans");
          (spans ??= []).push(Span.read(reader));
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, ScopeSpans);
      }
    }
    return { scope, spans: spans ?? emptyList, unknown: reader.unknown(runs) };
  },
});

export interface InstrumentationScope extends AnyMessage {
  readonly name: string;
}

export const InstrumentationScope: Codec<InstrumentationScope> = defineCodec({
  name: "otlp.InstrumentationScope",
  fields: [{ protoName: "name", name: "name", number: 1, type: "string", repeated: false, presence: "implicit" }],
  create(fields: Partial<InstrumentationScope> = {}): InstrumentationScope {
    return {
      name: fields.name ?? "",
      unknown: fields.unknown,
    };
  },
  size(message: InstrumentationScope): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.name !== "") size += 1 + sizeDelimited(sizeText(message.name));
    return size;
  },
  writeBefore(message: InstrumentationScope, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    if (message.name !== "") {
      at = writeTextBefore(message.name, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): InstrumentationScope {
    let name = "";
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.InstrumentationScope");
      switch (tag) {
        case 10:
          name = reader.string("otlp.InstrumentationScope.name");
          break;
        default:
          runs = reader.skip(tag, runs, InstrumentationScope);
      }
    }
    return { name, unknown: reader.unknown(runs) };
  },
});

export interface Span extends AnyMessage {
  readonly traceId: Buffer;
  readonly spanId: Buffer;
  readonly parentSpanId: Buffer;
  readonly name: string;
  readonly kind: SpanKind;
  readonly startTimeUnixNano: bigint;
  readonly endTimeUnixNano: bigint;
  readonly attributes: readonly KeyValue[];
  readonly status: Status | undefined;
}

export const Span: Codec<Span> = defineCodec({
  name: "otlp.Span",
  fields: [
    { protoName: "trace_id", name: "traceId", number: 1, type: "bytes", repeated: false, presence: "implicit" },
    { protoName: "span_id", name: "spanId", number: 2, type: "bytes", repeated: false, presence: "implicit" },
    { protoName: "parent_span_id", name: "parentSpanId", number: 4, type: "bytes", repeated: false, presence: "implicit" },
    { protoName: "name", name: "name", number: 5, type: "string", repeated: false, presence: "implicit" },
    { protoName: "kind", name: "kind", number: 6, type: "enum", values: SpanKind, repeated: false, presence: "implicit" },
    {
      protoName: "start_time_unix_nano",
      name: "startTimeUnixNano",
      number: 7,
      type: "uint64",
      held: "bigint",
      repeated: false,
      presence: "implicit",
    },
    { protoName: "end_time_unix_nano", name: "endTimeUnixNano", number: 8, type: "uint64", held: "bigint", repeated: false, presence: "implicit" },
    { protoName: "attributes", name: "attributes", number: 9, type: "message", codec: () => KeyValue, repeated: true, presence: "implicit" },
    { protoName: "status", name: "status", number: 15, type: "message", codec: () => Status, repeated: false, presence: "explicit" },
  ],
  create(fields: Partial<Span> = {}): Span {
    return {
      traceId: fields.traceId ?? emptyBytes,
      spanId: fields.spanId ?? emptyBytes,
      parentSpanId: fields.parentSpanId ?? emptyBytes,
      name: fields.name ?? "",
      kind: fields.kind ?? 0,
      startTimeUnixNano: fields.startTimeUnixNano ?? 0n,
      endTimeUnixNano: fields.endTimeUnixNano ?? 0n,
      attributes: fields.attributes ?? emptyList,
      status: fields.status,
      unknown: fields.unknown,
    };
  },
  size(message: Span): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.traceId.length > 0) size += 1 + sizeDelimited(message.traceId.length);
    if (message.spanId.length > 0) size += 1 + sizeDelimited(message.spanId.length);
    if (message.parentSpanId.length > 0) size += 1 + sizeDelimited(message.parentSpanId.length);
    if (message.name !== "") size += 1 + sizeDelimited(sizeText(message.name));
    if (message.kind !== 0) size += 1 + sizeVarint(message.kind);
    if (message.startTimeUnixNano !== 0n) size += 1 + 8;
    if (message.endTimeUnixNano !== 0n) size += 1 + 8;
    for (const item of message.attributes) size += 1 + sizeDelimited(KeyValue.size(item));
    if (message.status !== undefined) size += 1 + sizeDelimited(Status.size(message.status));
    return size;
  },
  writeBefore(message: Span, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    if (message.status !== undefined) {
      const end = at;
      at = Status.writeBefore(message.status, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 122;
    }
    for (let i = message.attributes.length - 1; i >= 0; i--) {
      const end = at;
      at = KeyValue.writeBefore(message.attributes[i]!, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 74;
    }
    if (message.endTimeUnixNano !== 0n) {
      at -= 8;
      into.writeBigUInt64LE(message.endTimeUnixNano, at);
      into[--at] = 65;
    }
    if (message.startTimeUnixNano !== 0n) {
      at -= 8;
      into.writeBigUInt64LE(message.startTimeUnixNano, at);
      into[--at] = 57;
    }
    if (message.kind !== 0) {
      at = writeVarintBefore(message.kind, into, at);
      into[--at] = 48;
    }
    if (message.name !== "") {
      at = writeTextBefore(message.name, into, at);
      into[--at] = 42;
    }
    if (message.parentSpanId.length > 0) {
      at = writeBytesBefore(message.parentSpanId, into, at);
      into[--at] = 34;
    }
    if (message.spanId.length > 0) {
      at = writeBytesBefore(message.spanId, into, at);
      into[--at] = 18;
    }
    if (message.traceId.length > 0) {
      at = writeBytesBefore(message.traceId, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): Span {
    let traceId = emptyBytes;
    let spanId = emptyBytes;
    let parentSpanId = emptyBytes;
    let name = "";
    let kind: SpanKind = 0;
    let startTimeUnixNano = 0n;
    let endTimeUnixNano = 0n;
    let attributes: KeyValue[] | undefined;
    let status: Status | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.Span");
      switch (tag) {
        case 10:
          traceId = reader.bytes("otlp.Span.trace_id");
          break;
        case 18:
          spanId = reader.bytes("otlp.Span.span_id");
          break;
        case 34:
          parentSpanId = reader.bytes("otlp.Span.parent_span_id");
          break;
        case 42:
          name = reader.string("otlp.Span.name");
          break;
        case 48:
          kind = reader.int32("otlp.Span.kind") as SpanKind;
          break;
        case 57:
          startTimeUnixNano = reader.fixed64("otlp.Span.start_time_unix_nano");
          break;
        case 65:
          endTimeUnixNano = reader.fixed64("otlp.Span.end_time_unix_nano");
          break;
        case 74: {
          const outer = reader.enter("otlp.Span.attributes");
          (attributes ??= []).push(KeyValue.read(reader));
          reader.leave(outer);
          break;
        }
        case 122: {
          const outer = reader.enter("otlp.Span.status");
          status = Status.read(reader);
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, Span);
      }
    }
    return {
      traceId,
      spanId,
      parentSpanId,
      name,
      kind,
      startTimeUnixNano,
      endTimeUnixNano,
      attributes: attributes ?? emptyList,
      status,
      unknown: reader.unknown(runs),
    };
  },
});

export interface Status extends AnyMessage {
  readonly code: StatusCode;
}

export const Status: Codec<Status> = defineCodec({
  name: "otlp.Status",
  fields: [{ protoName: "code", name: "code", number: 3, type: "enum", values: StatusCode, repeated: false, presence: "implicit" }],
  create(fields: Partial<Status> = {}): Status {
    return {
      code: fields.code ?? 0,
      unknown: fields.unknown,
    };
  },
  size(message: Status): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.code !== 0) size += 1 + sizeVarint(message.code);
    return size;
  },
  writeBefore(message: Status, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    if (message.code !== 0) {
      at = writeVarintBefore(message.code, into, at);
      into[--at] = 24;
    }
    return at;
  },
  read(reader: Reader): Status {
    let code: StatusCode = 0;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.Status");
      switch (tag) {
        case 24:
          code = reader.int32("otlp.Status.code") as StatusCode;
          break;
        default:
          runs = reader.skip(tag, runs, Status);
      }
    }
    return { code, unknown: reader.unknown(runs) };
  },
});

export interface KeyValue extends AnyMessage {
  readonly key: string;
  readonly value: AnyValue | undefined;
}

export const KeyValue: Codec<KeyValue> = defineCodec({
  name: "otlp.KeyValue",
  fields: [
    { protoName: "key", name: "key", number: 1, type: "string", repeated: false, presence: "implicit" },
    { protoName: "value", name: "value", number: 2, type: "message", codec: () => AnyValue, repeated: false, presence: "explicit" },
  ],
  create(fields: Partial<KeyValue> = {}): KeyValue {
    return {
      key: fields.key ?? "",
      value: fields.value,
      unknown: fields.unknown,
    };
  },
  size(message: KeyValue): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.key !== "") size += 1 + sizeDelimited(sizeText(message.key));
    if (message.value !== undefined) size += 1 + sizeDelimited(AnyValue.size(message.value));
    return size;
  },
  writeBefore(message: KeyValue, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    if (message.value !== undefined) {
      const end = at;
      at = AnyValue.writeBefore(message.value, into, end);
      at = writeVarintBefore(end - at, into, at);
      into[--at] = 18;
    }
    if (message.key !== "") {
      at = writeTextBefore(message.key, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): KeyValue {
    let key = "";
    let value: AnyValue | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.KeyValue");
      switch (tag) {
        case 10:
          key = reader.string("otlp.KeyValue.key");
          break;
        case 18: {
          const outer = reader.enter("otlp.KeyValue.value");
          value = AnyValue.read(reader);
          reader.leave(outer);
          break;
        }
        default:
          runs = reader.skip(tag, runs, KeyValue);
      }
    }
    return { key, value, unknown: reader.unknown(runs) };
  },
});

export interface AnyValue extends AnyMessage {
  readonly stringValue: string | undefined;
  readonly intValue: number | undefined;
}

export const AnyValue: Codec<AnyValue> = defineCodec({
  name: "otlp.AnyValue",
  fields: [
    { protoName: "string_value", name: "stringValue", number: 1, type: "string", repeated: false, presence: "explicit", oneof: "value" },
    { protoName: "int_value", name: "intValue", number: 3, type: "int64", held: "number", repeated: false, presence: "explicit", oneof: "value" },
  ],
  create(fields: Partial<AnyValue> = {}): AnyValue {
    return {
      stringValue: fields.stringValue,
      intValue: fields.intValue,
      unknown: fields.unknown,
    };
  },
  size(message: AnyValue): number {
    let size = message.unknown === undefined ? 0 : message.unknown.length;
    if (message.stringValue !== undefined) size += 1 + sizeDelimited(sizeText(message.stringValue));
    if (message.intValue !== undefined) size += 1 + sizeVarint(message.intValue);
    return size;
  },
  writeBefore(message: AnyValue, into: Buffer, at: number): number {
    if (message.unknown !== undefined) at = writeRawBefore(message.unknown, into, at);
    if (message.intValue !== undefined) {
      at = writeVarintBefore(message.intValue, into, at);
      into[--at] = 24;
    }
    if (message.stringValue !== undefined) {
      at = writeTextBefore(message.stringValue, into, at);
      into[--at] = 10;
    }
    return at;
  },
  read(reader: Reader): AnyValue {
    let stringValue: string | undefined;
    let intValue: number | undefined;
    let runs: UnknownRuns | undefined;
    while (reader.at < reader.end) {
      const tag = reader.tag("otlp.AnyValue");
      switch (tag) {
        case 10:
          intValue = undefined;
          stringValue = reader.string("otlp.AnyValue.string_value");
          break;
        case 24:
          stringValue = undefined;
          intValue = reader.int64Number("otlp.AnyValue.int_value");
          break;
        default:
          runs = reader.skip(tag, runs, AnyValue);
      }
    }
    return { stringValue, intValue, unknown: reader.unknown(runs) };
  },
});

/** Every message of the package. */
export const messages: readonly AnyCodec[] = [
  ExportTraceServiceRequest,
  ResourceSpans,
  Resource,
  ScopeSpans,
  InstrumentationScope,
  Span,
  Status,
  KeyValue,
  AnyValue,
];
