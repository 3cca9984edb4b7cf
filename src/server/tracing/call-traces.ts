import { parseHostPort } from "../../platform/address/index.ts";
import { type Clock, type Random, StatusCode, statusNames } from "../../platform/base/index.ts";
import type { CallReport, ServerCall } from "../../wire/grpc/index.ts";
import type { Span, SpanAttributes } from "./span.ts";
import { parseTraceparent } from "./trace-context.ts";

interface CallTracesOptions {
  /** Sampling rate for calls without a sampling decision from the client. */
  readonly samplesPerMillion: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly onSpan: (span: Span) => void;
}

const million = 1_000_000;
const noParent = Buffer.alloc(0);

/** These codes mark a span as failed, because they indicate a fault of the server and not of the request. */
const failures: ReadonlySet<number> = new Set([
  StatusCode.unknown,
  StatusCode.deadlineExceeded,
  StatusCode.unimplemented,
  StatusCode.internal,
  StatusCode.unavailable,
  StatusCode.dataLoss,
]);

/** Creates a span for each sampled call. */
export class CallTraces {
  readonly #options: CallTracesOptions;

  constructor(options: CallTracesOptions) {
    this.#options = options;
  }

  /** Follows the client's sampling decision if there is one; otherwise samples at random. */
  readonly onCallEnd = (report: CallReport, call: ServerCall): void => {
    const { samplesPerMillion, clock, random, onSpan } = this.#options;
    const parent = parseTraceparent(call.metadata.get("traceparent"));
    if (parent === undefined) {
      if (samplesPerMillion === 0 || random.below(million) >= samplesPerMillion) return;
    } else if (!parent.isSampled) return;
    const endNs = BigInt(clock.wallMs()) * 1_000_000n;
    onSpan({
      traceId: parent?.traceId ?? random.bytes(16),
      spanId: random.bytes(8),
      parentSpanId: parent?.spanId ?? noParent,
      name: report.path.slice(1),
      startNs: endNs - BigInt(Math.round(report.durationMs * 1e6)),
      endNs,
      attributes: toAttributes(report, call),
      isFailed: failures.has(report.code),
    });
  };
}

/** The attributes of upstream etcd 3.7, plus those of 3.5 and 3.6 where the names differ. */
function toAttributes({ path, code }: CallReport, { peer }: ServerCall): SpanAttributes {
  const name = path.slice(1);
  return {
    "rpc.system.name": "grpc",
    "rpc.method": name,
    "rpc.response.status_code": statusText(code),
    ...addressAttributes(peer.localAddress, "server.address", "server.port"),
    "rpc.system": "grpc",
    "rpc.service": name.slice(0, name.lastIndexOf("/")),
    "rpc.grpc.status_code": code,
    ...addressAttributes(peer.remoteAddress, "net.sock.peer.addr", "net.sock.peer.port"),
  };
}

/** Formats a status code like `INVALID_ARGUMENT`. */
function statusText(code: number): string {
  if (code === StatusCode.cancelled) return "CANCELLED";
  const name = statusNames[code] ?? String(code);
  return name.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toUpperCase();
}

/** Returns no attributes for a unix socket. */
function addressAttributes(address: string, host: string, port: string): SpanAttributes {
  const parsed = parseHostPort(address);
  return parsed === undefined ? {} : { [host]: parsed.host, [port]: parsed.port };
}
