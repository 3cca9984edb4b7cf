import { type Clock, proxyField } from "../../../platform/base/index.ts";
import { type ClusterReport, clusterReportPath, decodeClusterReport } from "../../../wire/http/index.ts";
import { ErrorCode, type Http2ClientConnection } from "../../../wire/http2/index.ts";
import { upstreamLimits } from "../limits.ts";

/**
 * "unsupported" means that the member serves no reports, like upstream etcd and earlier releases. "failed" means that
 * the next request may succeed.
 */
type ReportOutcome = ClusterReport | "unsupported" | "failed";

export interface ReportRequest {
  readonly via: string;
  readonly authority: string;
  readonly clock: Clock;
  /** Returns the value of the `proxyField` header. Without the header, the member does not list this proxy. */
  readonly describe?: () => string;
}

/**
 * Fetches a member's cluster report. It uses the connection that carries the calls, so that the report comes from the
 * process that serves them.
 */
export function fetchReport(
  connection: Http2ClientConnection,
  { via, authority, clock, describe }: ReportRequest,
): Promise<ReportOutcome> {
  const headers = [
    [":method", "GET"],
    [":scheme", connection.peer.isEncrypted ? "https" : "http"],
    [":path", clusterReportPath],
    [":authority", authority],
    ["via", via],
    ...(describe === undefined ? [] : [[proxyField, describe()] as const]),
  ] as const;
  if (!connection.hasRoom) return Promise.resolve("failed");
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bodyBytes = 0;
    let status = 0;
    const settle = (outcome: ReportOutcome): void => {
      timer.cancel();
      resolve(outcome);
    };
    const abort = (outcome: ReportOutcome): void => {
      settle(outcome);
      stream.reset(ErrorCode.cancel);
    };
    const finish = (): void => settle(interpret(status, Buffer.concat(chunks)));
    const timer = clock.after(upstreamLimits.responseMs, () => abort("failed"));
    const stream = connection.request(
      headers,
      {
        onHead(head, isLast) {
          status ||= head.status;
          if (isLast) finish();
        },
        onData(bytes, start, end, isLast) {
          bodyBytes += end - start;
          if (bodyBytes > upstreamLimits.responseBytesMax) return abort("unsupported");
          chunks.push(bytes.subarray(start, end));
          stream.consume(end - start);
          if (isLast) finish();
        },
        onTrailers: finish,
        // The gRPC server of upstream 3.4 resets streams that are not gRPC.
        onReset: (code) => settle(code === ErrorCode.protocolError ? "unsupported" : "failed"),
        onDrain() {},
      },
      true,
    );
  });
}

function interpret(status: number, body: Buffer): ReportOutcome {
  if (status >= 500) return "failed";
  try {
    return status === 200 ? decodeClusterReport(body.toString()) : "unsupported";
  } catch {
    return "unsupported";
  }
}
