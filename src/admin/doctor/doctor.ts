import { ClientError, formatUpstreamError, parseEndpoint, type UnaryCaller } from "../../client/light/index.ts";
import { type Finding, sortBySeverity } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withCaller } from "../connection.ts";
import { fetchPage, type Page } from "../fetch-page.ts";
import { parseMetrics } from "../server-metrics.ts";
import {
  type ClientTls,
  type ClusterFacts,
  examineCluster,
  examineServer,
  examineSettings,
  type ServerFacts,
} from "./examine.ts";
import { type BackupCheck, examineBackups } from "./examine-backups.ts";
import { examineRecorder } from "./examine-recorder.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Range } = services["etcdserverpb.KV"];
const { Alarm, Status } = services["etcdserverpb.Maintenance"];

interface DoctorOptions {
  readonly connect: ConnectOptions;
  /** The servers to examine. */
  readonly endpoints: readonly string[];
  /** Returns the wall-clock time. */
  readonly now: () => Date;
  /** The caller's own TLS settings; not examined if absent. */
  readonly clientTls?: ClientTls | undefined;
  /** The backups on this machine; not examined if absent. */
  readonly backups?: BackupCheck | undefined;
}

/** Examines a cluster without changing it. @returns the findings, most severe first @throws {AdminError} */
export async function diagnose(options: DoctorOptions): Promise<Finding[]> {
  const { clientTls, backups } = options;
  const facts = await gatherFacts(options);
  return sortBySeverity([
    ...examineCluster(facts),
    ...facts.servers.flatMap((server) => examineServer(server, facts.now)),
    ...(clientTls === undefined ? [] : await examineSettings(clientTls, facts.now)),
    ...(backups === undefined ? [] : await examineBackups(backups, facts.now)),
    ...(backups === undefined ? [] : await examineRecorder(backups, { now: options.now() })),
  ]);
}

/** Queries every endpoint, and the cluster through any of them. */
async function gatherFacts({ connect, endpoints, now }: DoctorOptions): Promise<ClusterFacts> {
  const servers = await Promise.all(endpoints.map((endpoint) => gatherServer(now, connect, endpoint)));
  const cluster = await withCaller(quiet(connect), endpoints, (caller) => gatherCluster(caller, connect)).catch(
    (error: unknown) => ({ members: undefined, alarms: undefined, quorumFailure: describeLoginFailure(error) }),
  );
  return { now: now(), servers, ...cluster };
}

/** A login needs the server and a quorum, so its timeout is a finding. @throws any other error */
function describeLoginFailure(error: unknown): string {
  const { cause, message } = error as Error;
  if (cause instanceof ClientError && cause.isTransient) return message;
  throw error;
}

/** Failed attempts are findings here, and need no log lines. */
function quiet(connect: ConnectOptions): ConnectOptions {
  return { ...connect, clientOptions: { ...connect.clientOptions, onFailedAttempt: () => {} } };
}

async function gatherCluster(caller: UnaryCaller, { options }: ConnectOptions) {
  const listRequest = etcdserverpb.MemberListRequest.create();
  const alarmRequest = etcdserverpb.AlarmRequest.create();
  // The key need not exist. A permission error also proves that there is a quorum.
  const rangeRequest = etcdserverpb.RangeRequest.create({ key: Buffer.from("health") });
  const [list, alarm, quorum] = await Promise.all([
    settle(caller.unary(MemberList, listRequest, options)),
    settle(caller.unary(Alarm, alarmRequest, options)),
    settle(caller.unary(Range, rangeRequest, options)),
  ]);
  const hasQuorum = quorum.failure === undefined || quorum.failure.includes("permission denied");
  return {
    members: list.response?.members,
    alarms: alarm.response?.alarms,
    quorumFailure: hasQuorum ? undefined : quorum.failure,
  };
}

type Outcome<T> =
  | { readonly response: T; readonly failure: undefined }
  | { readonly response: undefined; readonly failure: string };

async function settle<T>(call: Promise<T>): Promise<Outcome<T>> {
  try {
    return { response: await call, failure: undefined };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return { response: undefined, failure: formatUpstreamError(error) };
  }
}

async function gatherServer(now: () => Date, connect: ConnectOptions, endpoint: string): Promise<ServerFacts> {
  const { options } = connect;
  const request = etcdserverpb.StatusRequest.create();
  const status = await withCaller(quiet(connect), [endpoint], (caller) =>
    settle(caller.unary(Status, request, options)),
  ).catch((error: unknown) => ({ response: undefined, failure: describeLoginFailure(error) }));
  const page = await metricsPage(now, connect, endpoint);
  const { tls } = parseEndpoint(endpoint);
  return {
    endpoint,
    isEncrypted: tls === "always" || (tls === "optional" && connect.clientOptions.tls !== undefined),
    status: status.response,
    failure: status.failure,
    metrics: page?.status === 200 ? parseMetrics(page.text) : undefined,
    clockAheadMs: page?.clockAheadMs,
    certificateEnd: page?.certificate?.end,
  };
}

/** Servers report their clocks in whole seconds. Half of this is added to offset the truncation. */
const dateResolutionMs = 1_000;

async function metricsPage(
  now: () => Date,
  { clientOptions, options }: ConnectOptions,
  endpoint: string,
): Promise<(Page & { readonly clockAheadMs: number | undefined }) | undefined> {
  const sentAtMs = now().getTime();
  try {
    const response = await fetchPage(
      { ...clientOptions, endpoints: [endpoint] },
      { path: "/metrics", timeoutMs: options.timeoutMs ?? 5_000 },
    );
    const middle = (sentAtMs + now().getTime()) / 2;
    const serverMs = response.date === undefined ? undefined : response.date.getTime();
    const clockAheadMs = serverMs === undefined ? undefined : serverMs + dateResolutionMs / 2 - middle;
    return { ...response, clockAheadMs };
  } catch {
    // The status call reports why a server cannot be reached.
    return undefined;
  }
}
