// Queries a member's state: by its cluster report, which needs no user, or else by etcd's Status.
import { StatusCode } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import type { Http2ClientConnection } from "../../../wire/http2/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { MemberReport } from "./classify-health.ts";
import { fetchReport, type ReportRequest } from "./fetch-report.ts";
import { callMember, RejectionError } from "./own-call.ts";

const { Status } = services["etcdserverpb.Maintenance"];
const { StatusRequest } = etcdserverpb;

/** The error for a forwarding loop. The Status probe matches this text. */
export const loopText = "etcdproxy: the request has come back to this proxy";

type ProbeResult =
  | { readonly kind: "report"; readonly state: ClusterReport }
  | { readonly kind: "status"; readonly state: MemberReport & { readonly clusterId: bigint } }
  /** The member is alive, but withholds its status. */
  | { readonly kind: "withheld"; readonly hasLeader: boolean }
  | { readonly kind: "loop" }
  | { readonly kind: "silent" };

/** The connections to members that serve no reports. This cannot go stale, as an upgrade closes the connection. */
const withoutReports = new WeakSet<Http2ClientConnection>();

export async function probeMember(connection: Http2ClientConnection, request: ReportRequest): Promise<ProbeResult> {
  const report = withoutReports.has(connection) ? "unsupported" : await fetchReport(connection, request);
  if (typeof report !== "string") return { kind: "report", state: report };
  if (report === "unsupported") withoutReports.add(connection);
  try {
    const response = await callMember(connection, { ...request, method: Status, request: StatusRequest.create() });
    const { clusterId = 0n, memberId = 0n } = response.header ?? {};
    const { leader, isLearner, raftIndex: committed, raftAppliedIndex: applied } = response;
    return { kind: "status", state: { clusterId, memberId, leader, isLearner, committed, applied } };
  } catch (error) {
    if (!(error instanceof RejectionError)) return { kind: "silent" };
    if (error.message === loopText) return { kind: "loop" };
    const hasLeader = error.code !== StatusCode.unavailable;
    // If fetching the report only failed this time, the member is not used until a report has shown its cluster ID.
    return hasLeader && report === "failed" ? { kind: "silent" } : { kind: "withheld", hasLeader };
  }
}
