// A collector for OpenTelemetry traces, with an independent gRPC server and decoder.

import type { TestContext } from "node:test";
import { type handleUnaryCall, Server, ServerCredentials, type ServiceDefinition } from "@grpc/grpc-js";
import protobuf from "protobufjs";
import { freeAddress } from "../../support/addresses.ts";

/** The part of OTLP that traces use. */
const schema = `
syntax = "proto3";
message Request { repeated ResourceSpans resource_spans = 1; }
message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; string schema_url = 3; }
message Resource { repeated KeyValue attributes = 1; }
message ScopeSpans { Scope scope = 1; repeated Span spans = 2; string schema_url = 3; }
message Scope { string name = 1; string version = 2; }
message Span {
  bytes trace_id = 1; bytes span_id = 2; string trace_state = 3; bytes parent_span_id = 4; string name = 5; int32 kind = 6;
  fixed64 start_time_unix_nano = 7; fixed64 end_time_unix_nano = 8; repeated KeyValue attributes = 9;
  repeated Event events = 11; Status status = 15; fixed32 flags = 16;
}
message Event { fixed64 time_unix_nano = 1; string name = 2; repeated KeyValue attributes = 3; }
message Status { string message = 2; int32 code = 3; }
message KeyValue { string key = 1; AnyValue value = 2; }
message AnyValue {
  oneof value { string string_value = 1; bool bool_value = 2; int64 int_value = 3; double double_value = 4; ArrayValue array_value = 5; }
}
message ArrayValue { repeated AnyValue values = 1; }
`;

type Attributes = Readonly<Record<string, string>>;

export interface ReceivedSpan {
  readonly name: string;
  readonly kind: number;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly startNs: bigint;
  readonly endNs: bigint;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly attributes: Attributes }[];
  readonly status: { readonly code: number; readonly message: string };
  readonly resource: Attributes;
  readonly scope: string;
}

interface PlainAttribute {
  readonly key: string;
  readonly value?: Readonly<Record<string, unknown>>;
}

function attributesOf(list: readonly PlainAttribute[] = []): Attributes {
  return Object.fromEntries(list.map(({ key, value = {} }) => [key, JSON.stringify(Object.values(value)[0])]));
}

export class Collector {
  readonly address: string;
  readonly spans: ReceivedSpan[] = [];
  #wake = (): void => undefined;

  private constructor(address: string) {
    this.address = address;
  }

  static async start(t: TestContext): Promise<Collector> {
    const collector = new Collector(await freeAddress());
    const server = new Server();
    const type = protobuf.parse(schema).root.lookupType("Request");
    const service: ServiceDefinition = {
      Export: {
        path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
        requestStream: false,
        responseStream: false,
        requestSerialize: (bytes: Buffer) => bytes,
        requestDeserialize: (bytes: Buffer) => type.toObject(type.decode(bytes), { longs: String, bytes: Buffer }),
        responseSerialize: (bytes: Buffer) => bytes,
        responseDeserialize: (bytes: Buffer) => bytes,
      },
    };
    server.addService(service, {
      Export: ((call, answer) => {
        collector.#receive(call.request);
        answer(null, Buffer.alloc(0));
      }) satisfies handleUnaryCall<Plain, Buffer>,
    });
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(collector.address, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      );
    });
    t.after(() => server.forceShutdown());
    return collector;
  }

  /** The first matching span, received already or later. */
  async span(fits: (span: ReceivedSpan) => boolean): Promise<ReceivedSpan> {
    for (;;) {
      const found = this.spans.find(fits);
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #receive(request: Plain): void {
    for (const { resource, scopeSpans = [] } of request.resourceSpans ?? []) {
      for (const { scope, spans = [] } of scopeSpans) {
        for (const span of spans) {
          this.spans.push({
            name: span.name ?? "",
            kind: span.kind ?? 0,
            traceId: span.traceId?.toString("hex") ?? "",
            spanId: span.spanId?.toString("hex") ?? "",
            parentSpanId: span.parentSpanId?.toString("hex") ?? "",
            startNs: BigInt(span.startTimeUnixNano ?? 0),
            endNs: BigInt(span.endTimeUnixNano ?? 0),
            attributes: attributesOf(span.attributes),
            events: (span.events ?? []).map(({ name = "", attributes }) => {
              return { name, attributes: attributesOf(attributes) };
            }),
            status: { code: span.status?.code ?? 0, message: span.status?.message ?? "" },
            resource: attributesOf(resource?.attributes),
            scope: scope?.name ?? "",
          });
        }
      }
    }
    this.#wake();
  }
}

interface Plain {
  readonly resourceSpans?: readonly {
    readonly resource?: { readonly attributes?: readonly PlainAttribute[] };
    readonly scopeSpans?: readonly {
      readonly scope?: { readonly name?: string };
      readonly spans?: readonly {
        readonly name?: string;
        readonly kind?: number;
        readonly traceId?: Buffer;
        readonly spanId?: Buffer;
        readonly parentSpanId?: Buffer;
        readonly startTimeUnixNano?: string;
        readonly endTimeUnixNano?: string;
        readonly attributes?: readonly PlainAttribute[];
        readonly events?: readonly { readonly name?: string; readonly attributes?: readonly PlainAttribute[] }[];
        readonly status?: { readonly code?: number; readonly message?: string };
      }[];
    }[];
  }[];
}
