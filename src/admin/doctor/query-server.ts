// Everything that doctor requests from one endpoint.
import { ClientError, type FailedAttempt, formatUpstreamError, parseEndpoint } from "../../client/light/index.ts";
import {
  type ConditionReport,
  conditionsPath,
  errorMessage,
  etcdErrors,
  listDataConditions,
  StatusCode,
} from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withCaller } from "../connection.ts";
import { fetchPage, type Page } from "../fetch-page.ts";
import { fetchMembers, findReadError, needsLogin } from "../observe/members.ts";
import { parseMetrics } from "../server-metrics.ts";
import type { ServerFacts } from "./facts.ts";

const { Status } = services["etcdserverpb.Maintenance"];

export interface QueryDeps {
  readonly connect: ConnectOptions;
  /** Returns the wall-clock time. */
  readonly now: () => Date;
  /** Avoids calls that add an entry to the raft log, or that the audit log would show as rejected. */
  readonly isPolled?: boolean;
  /** The servers are appliances that would reject every call, so only their pages are read. */
  readonly lacksLogin?: boolean;
}

type Get = (path: string) => Promise<Page>;

/** @throws {AdminError} if the server rejects the credentials */
export async function queryServer(
  endpoint: string,
  { connect, now, isPolled, lacksLogin }: QueryDeps,
): Promise<ServerFacts> {
  const { clientOptions, options } = connect;
  const get: Get = (path) =>
    fetchPage({ ...clientOptions, endpoints: [endpoint] }, { path, timeoutMs: options.timeoutMs || 5_000 });
  // A call that cannot connect only times out. The cause is in the errors of its attempts.
  let tlsFailure: string | undefined;
  const onFailedAttempt = ({ error }: FailedAttempt): void => {
    tlsFailure = /(authentication handshake failed|error reading server preface): .*?(?="?$)/.exec(error.message)?.[0];
  };
  const [{ status, list, readFailure }, page, reported] = await Promise.all([
    lacksLogin
      ? readWithoutLogin(get)
      : callServer(endpoint, { options, clientOptions: { ...clientOptions, onFailedAttempt }, isPolled }),
    fetchMetrics(get, now),
    fetchConditions(get).catch(() => ({ conditions: [] }) as Reported),
  ]);
  const { tls } = parseEndpoint(endpoint);
  const { isProxy = false, allowsAnyOrigin = false, conditions, setup } = reported;
  return {
    ...page,
    endpoint,
    isEncrypted: tls === "always" || (tls === "optional" && clientOptions.tls !== undefined),
    isProxy,
    allowsAnyOrigin,
    setup,
    memberId: isProxy ? undefined : (status.response?.header?.memberId ?? reported.memberId),
    status: status.response,
    failure: status.failure,
    ...(status.failure && tlsFailure && !page.silence && !page.metrics && { failure: tlsFailure, silence: "tls" }),
    // A member reports the alarm only after a quorum has confirmed the read.
    readFailure: readFailure?.includes(etcdErrors.Corrupt.message) ? undefined : readFailure,
    members: list.response?.members ?? reported.members,
    conditions: conditions.map((condition) => ({ ...condition, about: endpoint })),
  };
}

/** These login errors abort doctor. Any other is a finding, since a login needs a quorum and free disk space. */
const credentialErrors: readonly number[] = [
  StatusCode.invalidArgument,
  StatusCode.unauthenticated,
  StatusCode.permissionDenied,
];

function callServer(endpoint: string, { isPolled, ...connect }: ConnectOptions & { isPolled: boolean | undefined }) {
  const { options } = connect;
  return withCaller(connect, [endpoint], async (caller) => {
    const calling = caller.unary(Status, etcdserverpb.StatusRequest.create(), options);
    // A user may be denied every key, but not the member list. Its read is linearizable since etcd 3.5.
    const findPolledError = async (): Promise<ClientError | undefined> => {
      const { version } = await calling;
      return findReadError(caller, { ...options, readsMembers: !version.startsWith("3.4.") });
    };
    const [status, list, readError] = await Promise.all([
      settle(calling),
      settle(fetchMembers(caller, options)),
      isPolled
        ? findPolledError().catch((error: ClientError) =>
            needsLogin(error.message) ? findReadError(caller, options) : error,
          )
        : findReadError(caller, options),
    ]);
    return { status, list, readFailure: readError && formatUpstreamError(readError) };
  }).catch((error: Error) => {
    if (!(error.cause instanceof ClientError) || credentialErrors.includes(error.cause.code)) throw error;
    const failed = { response: undefined, failure: error.message };
    return { status: failed, list: failed, readFailure: error.message };
  });
}

/** Has the outcome of `callServer` without a user, but causes no rejection. */
async function readWithoutLogin(get: Get): ReturnType<typeof callServer> {
  const [failure, readFailure] = await Promise.all([
    get("/version").then(() => etcdErrors.UserEmpty.message, errorMessage),
    get("/cluster?linearizable").then(({ status, text }) => (status === 200 ? undefined : text.trim()), errorMessage),
  ]);
  const failed = { response: undefined, failure };
  return { status: failed, list: failed, readFailure };
}

type Outcome<T> =
  { readonly response: T; readonly failure: undefined } | { readonly response: undefined; readonly failure: string };

export async function settle<T>(call: Promise<T>): Promise<Outcome<T>> {
  try {
    return { response: await call, failure: undefined };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return { response: undefined, failure: formatUpstreamError(error) };
  }
}

/** Servers report their clocks in whole seconds. Half of this is added to offset the truncation. */
const dateResolutionMs = 1_000;

async function fetchMetrics(
  get: Get,
  now: () => Date,
): Promise<Pick<ServerFacts, "metrics" | "clockAheadMs" | "certificateEnd" | "silence">> {
  const sentAtMs = now().getTime();
  try {
    const { status, text, date, certificate } = await get("/metrics");
    const serverMs = date && date.getTime() + dateResolutionMs / 2;
    return {
      metrics: status === 200 ? parseMetrics(text) : undefined,
      // The server may have read its clock at any time during the request, so a slow response is no skew.
      clockAheadMs: serverMs && serverMs - Math.min(Math.max(serverMs, sentAtMs), now().getTime()),
      certificateEnd: certificate?.end,
      silence: undefined,
    };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const silence = code === "ECONNREFUSED" ? "refused" : code === "ABORT_ERR" ? "timeout" : undefined;
    return { metrics: undefined, clockAheadMs: undefined, certificateEnd: undefined, silence };
  }
}

type Reported = Pick<ServerFacts, "conditions"> &
  Partial<Pick<ServerFacts, "isProxy" | "allowsAnyOrigin" | "memberId" | "members" | "setup">>;

/** @throws {Error} without a response, or if it is malformed */
async function fetchConditions(get: Get): Promise<Reported> {
  const { status, text, allowsAnyOrigin } = await get(conditionsPath);
  if (status === 200) return { ...parseReport(JSON.parse(text)), allowsAnyOrigin };
  // A member that is out of service reports only the state of its data.
  const integrity = await get("/appliance/integrity");
  return { conditions: integrity.status === 200 ? listDataConditions("", JSON.parse(integrity.text)) : [] };
}

function parseReport(report: ConditionReport): Reported {
  const conditions = [...report.conditions];
  if (report.role === "proxy") return { conditions, isProxy: true };
  const members = report.members.map((member) =>
    etcdserverpb.Member.create({ ...member, id: BigInt(`0x${member.id}`) }),
  );
  return { conditions, members, memberId: BigInt(`0x${report.memberId}`), setup: report.setup };
}
