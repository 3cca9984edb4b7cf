// Finds out what is behind a URL, without credentials. An appliance writes and audits nothing for it.
import { withEndpoint } from "../../admin/connection.ts";
import { fetchPage } from "../../admin/fetch-page.ts";
import { parseAlarm } from "../../admin/observe/alarms.ts";
import { fetchMembers, findReadError, needsLogin } from "../../admin/observe/members.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { clusterReportPath, decodeClusterReport } from "../../wire/http/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { queryTimeoutMs as timeoutMs } from "./cluster-deps.ts";

const { Status } = services["etcdserverpb.Maintenance"];

/** `alarmed`: it serves reads, but has an alarm or a full disk. */
type ServerHealth = "healthy" | "alarmed" | "down";

export interface ListedMember {
  readonly id: bigint;
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

export type Probe = { readonly url: string } & (
  | { readonly kind: "silent" }
  /** A gRPC proxy, which may serve only a namespace of the keys. */
  | { readonly kind: "other" }
  /** A member of upstream etcd that reveals nothing without a login. */
  | { readonly kind: "withheld" }
  | {
      readonly kind: "member";
      readonly clusterId: bigint;
      readonly memberId: bigint;
      /** Undefined at an upstream learner. */
      readonly members: readonly ListedMember[] | undefined;
      /** Undefined at upstream etcd. */
      readonly isAuthEnabled: boolean | undefined;
      /** Only for upstream etcd, where /health of 3.4 would add an entry to the raft log. */
      readonly health?: ServerHealth;
    }
);

export async function probeServer(url: string, { credentials: _, ...anonymous }: ClientOptions): Promise<Probe> {
  const clientOptions = { ...anonymous, endpoints: [url], whenUnreachable: "fail", onFailedAttempt() {} } as const;
  const options = { timeoutMs };
  try {
    const { status, text } = await fetchPage(clientOptions, { path: clusterReportPath, timeoutMs });
    if (status === 200) {
      const { clusterId, memberId, members, isAuthEnabled = false } = decodeClusterReport(text);
      return { url, kind: "member", clusterId, memberId, members, isAuthEnabled };
    }
    // A member that is out of service, as during a repair, does not say who it is.
    if (status === 503) return { url, kind: "silent" };
    if ((await fetchPage(clientOptions, { path: "/version", timeoutMs })).status !== 200) return { url, kind: "other" };
    return await withEndpoint({ clientOptions, options }, url, async (caller) => {
      const { header, leader, errors } = await caller.unary(Status, etcdserverpb.StatusRequest.create(), options);
      const { clusterId = 0n, memberId = 0n } = header ?? {};
      const [list, isDown] = await Promise.all([
        fetchMembers(caller, options).catch(() => undefined),
        leader === 0n || findReadError(caller, options).then((error) => error?.isTransient),
      ]);
      const health = isDown ? "down" : errors.some(parseAlarm) ? "alarmed" : "healthy";
      return { url, kind: "member", clusterId, memberId, members: list?.members, isAuthEnabled: undefined, health };
    });
  } catch (error) {
    return { url, kind: needsLogin(errorMessage(error)) ? "withheld" : "silent" };
  }
}

export async function checkHealth(probe: Probe, clientOptions: ClientOptions): Promise<ServerHealth> {
  if (probe.kind === "silent") return "down";
  if (probe.kind === "member" && probe.health !== undefined) return probe.health;
  const passes = (path: string): Promise<boolean> =>
    fetchPage({ ...clientOptions, endpoints: [probe.url] }, { path, timeoutMs }).then(
      ({ status }) => status === 200,
      () => false,
    );
  if (await passes("/health")) return "healthy";
  return (await passes("/health?exclude=NOSPACE&exclude=CORRUPT")) ? "alarmed" : "down";
}
