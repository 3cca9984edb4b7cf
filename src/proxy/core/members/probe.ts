// Queries a member's state: by its cluster report, which needs no user, or else by etcd's API.
import { startUnaryCall } from "../../../client/light/index.ts";
import { ClientError } from "../../../client/policy/index.ts";
import { StatusCode } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import { memberLimits } from "../limits.ts";
import type { MemberReport } from "./classify-health.ts";
import { fetchReport, type ProbedLink } from "./reports.ts";

const { Status } = services["etcdserverpb.Maintenance"];
const { Range } = services["etcdserverpb.KV"];
const { MemberList } = services["etcdserverpb.Cluster"];

/** The error for a forwarding loop. The Status probe matches this text. */
export const loopText = "etcdproxy: the request has come back to this proxy";

export type ProbeResult =
  | { readonly kind: "report"; readonly state: ClusterReport }
  | { readonly kind: "status"; readonly state: MemberReport & { readonly clusterId: bigint }; readonly version: string }
  /** The member is alive, but withholds its status. */
  | { readonly kind: "withheld"; readonly hasLeader: boolean; readonly state?: undefined };

/** The connections to members that serve no reports. This cannot go stale, as an upgrade closes the connection. */
const withoutReports = new WeakSet<ProbedLink>();

export async function probeState(link: ProbedLink): Promise<ProbeResult | "loop" | "silent"> {
  if (link.connection.hasFreeStream) link.liveness.expectResponse();
  const report = withoutReports.has(link) ? "unsupported" : await fetchReport(link);
  if (typeof report !== "string") return { kind: "report", state: report };
  if (report === "unsupported") withoutReports.add(link);
  try {
    const response = await probeCall(link, Status, etcdserverpb.StatusRequest.create());
    const { clusterId = 0n, memberId = 0n, revision = 0 } = response.header ?? {};
    const { leader, isLearner, raftIndex: committed, raftAppliedIndex: applied, version } = response;
    const alarms = response.errors.flatMap((text) => /alarm:\s*(\w+)/.exec(text)?.[1] ?? []);
    const state = { clusterId, memberId, leader, isLearner, committed, applied, revision, alarms };
    return { kind: "status", version, state };
  } catch (error) {
    if (!(error instanceof ClientError)) return "silent";
    if (error.message === loopText) return "loop";
    const hasLeader = error.code !== StatusCode.unavailable;
    // If fetching the report only failed this time, the member is not used until a report has shown its cluster ID.
    return hasLeader && report !== "unsupported" ? "silent" : { kind: "withheld", hasLeader };
  }
}

/** Makes a request that needs a quorum. @throws {Error} if it fails */
export async function probeProgress(link: ProbedLink): Promise<void> {
  if (!link.member.canPush) {
    await probeCall(link, MemberList, etcdserverpb.MemberListRequest.create({ linearizable: true }));
  } else if (typeof (await fetchReport(link, "?linearizable")) === "string") throw new Error("no linearizable read");
}

/**
 * Makes a linearizable read, after which the member has every revision that was acknowledged before. `probeProgress`
 * does not show that at etcd 3.4, whose member list is never linearizable.
 * @returns the member's revision, 0 if it withholds that, or undefined if the read has failed
 */
export async function probeRevision(link: ProbedLink): Promise<number | undefined> {
  if (link.member.canPush) {
    const report = await fetchReport(link, "?linearizable");
    return typeof report === "string" ? undefined : report.revision;
  }
  return probeCall(link, Range, etcdserverpb.RangeRequest.create({ key: Buffer.of(0), countOnly: true })).then(
    ({ header }) => header?.revision ?? 0,
    // Upstream checks the user only after it has caught up.
    (error: unknown) => (error instanceof ClientError && !error.isTransient ? 0 : undefined),
  );
}

/**
 * Makes a call of the proxy itself on this connection, without a user and without retries.
 * @throws {ClientError} if the member rejects it
 * @throws {Error} without a valid response in time
 */
export async function probeCall<Request, Response>(
  { connection, authority, deps }: ProbedLink,
  method: MethodDescriptor<Request, Response>,
  request: Request,
): Promise<Response> {
  if (!connection.hasFreeStream) throw new Error("the connection accepts no request");
  const { responseMs, responseBytesMax: receiveBytesMax } = memberLimits;
  const message = method.request.encode(request);
  const call = { authority, path: method.path, metadata: [["via", deps.via]] as const, message, receiveBytesMax };
  const response = await new Promise<Buffer>((resolve, reject) => {
    const cancel = startUnaryCall(connection, call, (outcome) => {
      timer.cancel();
      if (outcome.kind === "message") resolve(outcome.message);
      else if (outcome.kind === "status") reject(outcome.error);
      else reject(new Error(outcome.kind === "invalid" ? outcome.error.message : "the connection was lost"));
    });
    const timer = deps.clock.after(responseMs, () => {
      cancel();
      reject(new Error(`no response within ${responseMs} ms`));
    });
  });
  return method.response.decode(response);
}
