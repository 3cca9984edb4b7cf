import { clusterEndpoints, type Setting, settingOf } from "../../bin/etcdctl/connection.ts";
import { ClientError, parseEndpoint, type UnaryCaller, upstreamText } from "../../client/light/index.ts";
import { type Finding, findingText, worstFirst } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  type CliIo,
  exitCodes,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withCaller } from "../connection.ts";
import { fetchPage, type Page } from "../fetch-page.ts";
import { parseMetrics } from "../server-metrics.ts";
import {
  type ClusterFacts,
  examineBackups,
  examineCluster,
  examineServer,
  examineSettings,
  type ServerFacts,
} from "./examine.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Range } = services["etcdserverpb.KV"];
const { Alarm, Status } = services["etcdserverpb.Maintenance"];

export async function doctor(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) {
    throw badArguments("doctor command accepts no arguments");
  }
  const setting = await settingOf(invocation);
  const { format, text } = setting.output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const findings = await findingsAt(await clusterEndpoints(flags, setting), { io, flags, setting });
  if (format === "json") text.line(JSON.stringify(findings));
  else for (const finding of findings) text.line(findingText(finding));
  text.flush();
  if (findings.some(({ severity }) => severity === "problem")) {
    throw new QuietExit(exitCodes.error);
  }
}

interface Examined extends Pick<CliInvocation, "io" | "flags"> {
  readonly setting: Setting;
  /** Skips the settings and backups of this machine. */
  readonly isClusterOnly?: boolean;
}

/** The worst first. @param flags with `--backup` */
export async function findingsAt(
  endpoints: readonly string[],
  { io, flags, setting, isClusterOnly = false }: Examined,
): Promise<Finding[]> {
  const facts = await gatherFacts(io, setting, endpoints);
  return worstFirst([
    ...examineCluster(facts),
    ...facts.servers.flatMap((server) => examineServer(server, facts.now)),
    ...(isClusterOnly
      ? []
      : [...(await examineSettings(flags, facts.now)), await examineBackups(flags.text("backup"), facts.now)]),
  ]);
}

/** Queries every endpoint, and the cluster through any of them. Read-only. */
export async function gatherFacts(
  io: Pick<CliIo, "date">,
  setting: ConnectOptions,
  endpoints: readonly string[],
): Promise<ClusterFacts> {
  const servers = await Promise.all(endpoints.map((endpoint) => gatherServer(io, setting, endpoint)));
  const cluster = await withCaller(quiet(setting), endpoints, (caller) => gatherCluster(caller, setting));
  return { now: io.date(), servers, ...cluster };
}

/** Failed attempts are findings here, and need no log lines. */
function quiet(setting: ConnectOptions): ConnectOptions {
  return { ...setting, clientOptions: { ...setting.clientOptions, onFailedAttempt: () => {} } };
}

async function gatherCluster(caller: UnaryCaller, { options }: ConnectOptions) {
  const listRequest = etcdserverpb.MemberListRequest.create();
  const alarmRequest = etcdserverpb.AlarmRequest.create();
  // The key need not exist. A permission error also proves that there is a quorum.
  const rangeRequest = etcdserverpb.RangeRequest.create({ key: Buffer.from("health") });
  const list = await unlessRejected(caller.unary(MemberList, listRequest, options));
  const alarm = await unlessRejected(caller.unary(Alarm, alarmRequest, options));
  const quorum = await unlessRejected(caller.unary(Range, rangeRequest, options));
  const isAnswered = quorum.failure === undefined || quorum.failure.includes("permission denied");
  return {
    members: list.answer?.members,
    alarms: alarm.answer?.alarms,
    quorumFailure: isAnswered ? undefined : quorum.failure,
  };
}

type Outcome<T> =
  | { readonly answer: T; readonly failure: undefined }
  | { readonly answer: undefined; readonly failure: string };

async function unlessRejected<T>(call: Promise<T>): Promise<Outcome<T>> {
  try {
    return { answer: await call, failure: undefined };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return { answer: undefined, failure: upstreamText(error) };
  }
}

async function gatherServer(io: Pick<CliIo, "date">, setting: ConnectOptions, endpoint: string): Promise<ServerFacts> {
  const { options } = setting;
  const request = etcdserverpb.StatusRequest.create();
  const status = await withCaller(quiet(setting), [endpoint], (caller) =>
    unlessRejected(caller.unary(Status, request, options)),
  );
  const page = await metricsPage(io, setting, endpoint);
  const { tls } = parseEndpoint(endpoint);
  return {
    endpoint,
    isEncrypted: tls === "always" || (tls === "optional" && setting.clientOptions.tls !== undefined),
    status: status.answer,
    failure: status.failure,
    metrics: page?.status === 200 ? parseMetrics(page.text) : undefined,
    clockAheadMs: page?.clockAheadMs,
    certificateEnd: page?.certificate?.end,
  };
}

/** Servers report their clocks in whole seconds. Half of this is added to offset the truncation. */
const dateResolutionMs = 1_000;

async function metricsPage(
  io: Pick<CliIo, "date">,
  { clientOptions, options }: ConnectOptions,
  endpoint: string,
): Promise<(Page & { readonly clockAheadMs: number | undefined }) | undefined> {
  const askedAt = io.date().getTime();
  try {
    const response = await fetchPage(
      { ...clientOptions, endpoints: [endpoint] },
      { path: "/metrics", timeoutMs: options.timeoutMs ?? 5_000 },
    );
    const middle = (askedAt + io.date().getTime()) / 2;
    const told = response.date === undefined ? undefined : response.date.getTime();
    const clockAheadMs = told === undefined ? undefined : told + dateResolutionMs / 2 - middle;
    return { ...response, clockAheadMs };
  } catch {
    // The status call reports why a server cannot be reached.
    return undefined;
  }
}
