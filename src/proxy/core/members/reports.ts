// Requests for cluster reports; see wire/http/proxy-protocol.ts. They use the connection that carries the calls, so
// that the reports come from the process that serves them.
import { proxyField } from "../../../platform/base/index.ts";
import { type ClusterReport, clusterReportPath, decodeClusterReport } from "../../../wire/http/index.ts";
import { ErrorCode, type HeaderPair, type Http2ClientConnection } from "../../../wire/http2/index.ts";
import { memberLimits } from "../limits.ts";
import type { LivenessCheck } from "./liveness-check.ts";
import type { Member, MemberDeps } from "./member.ts";

/** What the proxy's own requests need of a `MemberLink`. */
export interface ProbedLink {
  readonly member: Member;
  readonly deps: MemberDeps;
  readonly connection: Http2ClientConnection;
  readonly liveness: LivenessCheck;
  readonly authority: string;
  pseudoHeaders(method: string, path: string): HeaderPair[];
}

/** Upstream etcd and early releases serve no reports, which is "unsupported". After "failed", a retry may succeed. */
type ReportsEnd = "ended" | "unsupported" | "failed" | "silent";

interface ReportsRequest {
  readonly query: string;
  /** The longest time between two lines. */
  readonly silenceMs: number;
  /** Gets undefined for a heartbeat. Returning false ends the request. */
  onLine(report: ClusterReport | undefined): boolean;
}

export function readReports(link: ProbedLink, { query, silenceMs, onLine }: ReportsRequest): Promise<ReportsEnd> {
  const { clock, via, describe } = link.deps;
  if (!link.connection.hasFreeStream) return Promise.resolve("failed");
  const description = describe === undefined ? [] : [[proxyField, describe()] as const];
  const headers = [...link.pseudoHeaders("GET", clusterReportPath + query), ["via", via] as const, ...description];
  return new Promise((resolve) => {
    /** The incomplete line, with one character per byte. */
    let rest = "";
    let timer = clock.after(silenceMs, () => end("silent"));
    const end = (outcome: ReportsEnd): void => {
      timer.cancel();
      stream.reset(ErrorCode.cancel);
      resolve(outcome);
    };
    const read = (text: string, isLast: boolean): void => {
      const lines = (rest + text).split("\n");
      rest = isLast && lines.at(-1) !== "" ? "" : lines.pop()!;
      timer.cancel();
      timer = clock.after(silenceMs, () => end("silent"));
      for (const line of lines) {
        const report = line === "" ? undefined : tryDecode(line);
        if (line !== "" && report === undefined) {
          end("unsupported");
          return;
        }
        if (!onLine(report)) {
          end("ended");
          return;
        }
      }
      if (rest.length > memberLimits.responseBytesMax) end("unsupported");
      else if (isLast) end("ended");
    };
    const stream = link.connection.request(
      headers,
      {
        onHead({ status }, isLast) {
          if (status > 200) end(status >= 500 || status === 429 ? "failed" : "unsupported");
          else if (isLast) read("", true);
        },
        onData(bytes, from, to, isLast) {
          stream.consume(to - from);
          read(bytes.toString("latin1", from, to), isLast);
        },
        onTrailers() {},
        // The gRPC server of upstream 3.4 resets streams that are not gRPC.
        onReset: (code) => end(code === ErrorCode.protocolError ? "unsupported" : "failed"),
        onDrain() {},
      },
      true,
    );
  });
}

export async function fetchReport(link: ProbedLink, query = ""): Promise<ClusterReport | Exclude<ReportsEnd, "ended">> {
  let result: ClusterReport | undefined;
  const onLine = (report: ClusterReport | undefined): boolean => {
    result ??= report;
    return true;
  };
  const outcome = await readReports(link, { query, silenceMs: memberLimits.responseMs, onLine });
  return outcome === "ended" ? (result ?? "unsupported") : outcome;
}

function tryDecode(line: string): ClusterReport | undefined {
  try {
    return decodeClusterReport(Buffer.from(line, "latin1").toString());
  } catch {
    return undefined;
  }
}
