import { withEndpoint } from "../../admin/connection.ts";
import { ClientError, formatUpstreamError, Status as StatusCode, type UnaryCaller } from "../../client/light/index.ts";
import { formatGoDuration, goJsonString } from "../../platform/base/index.ts";
import {
  asciiTable,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  goQuoteText,
  QuietExit,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { asCliError, type CommandConfig, checkCredentials, clusterEndpoints, loadCommandConfig } from "./connection.ts";
import { headerFields, messageJson, type Output, printReport } from "./print.ts";
import { applianceColumns, type EndpointStatus, statusColumns } from "./status-columns.ts";

const {
  AlarmAction,
  AlarmRequest,
  AlarmType,
  RangeRequest,
  StatusRequest,
  StatusResponse,
  HashKVRequest,
  HashKVResponse,
} = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];
const { Alarm, Status, HashKV } = services["etcdserverpb.Maintenance"];

const healthColumns = ["endpoint", "health", "took", "error"];
/** Any key works: it need not exist, only the read must succeed. */
const probedKey = Buffer.from("health");
const alarmNames: Readonly<Record<number, string>> = { [AlarmType.NOSPACE]: "NOSPACE", [AlarmType.CORRUPT]: "CORRUPT" };

interface Health {
  readonly endpoint: string;
  readonly took: string;
  /** Empty if the endpoint is healthy. */
  readonly error: string;
}

export async function health(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const setting = await loadCommandConfig(invocation);
  const endpoints = await clusterEndpoints(flags, setting);
  const found = await Promise.all(
    endpoints.map((endpoint) => withEndpoint(setting, endpoint, (caller) => probe(caller, { endpoint, setting, io }))),
  );
  print(found, setting.output, io);
  if (found.some(({ error }) => error !== "")) {
    throw new CliError(exitCodes.error, "unhealthy cluster");
  }
}

interface Probe {
  readonly endpoint: string;
  readonly setting: CommandConfig;
  readonly io: CliIo;
}

async function probe(caller: UnaryCaller, { endpoint, setting, io }: Probe): Promise<Health> {
  const rejection = await catchClientError(caller.authenticate(setting.options));
  if (rejection !== undefined) return { endpoint, took: "", error: formatUpstreamError(rejection) };
  const startMs = io.nowMs();
  const readError = await checkRead(caller, setting);
  const took = formatGoDuration(io.nowMs() - startMs);
  const error = readError !== "" ? readError : await checkAlarms(caller, setting);
  return { endpoint, took, error };
}

/** Why a linearizable read failed; empty if it did not. A permission error also proves that there is a quorum. */
async function checkRead(caller: UnaryCaller, { options }: CommandConfig): Promise<string> {
  const request = RangeRequest.create({ key: probedKey });
  const failure = await catchClientError(caller.unary(Range, request, options));
  if (failure === undefined || failure.code === StatusCode.permissionDenied) return "";
  return formatUpstreamError(failure);
}

async function catchClientError(call: Promise<unknown>): Promise<ClientError | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (error instanceof ClientError) return error;
    throw error;
  }
}

async function checkAlarms(caller: UnaryCaller, { options }: CommandConfig): Promise<string> {
  try {
    const request = AlarmRequest.create({ action: AlarmAction.GET });
    const { alarms } = await caller.unary(Alarm, request, options);
    if (alarms.length === 0) return "";
    const names = alarms.map(({ alarm }) => `${alarmNames[alarm] ?? "UNKNOWN"} `);
    return `Active Alarm(s): ${names.join("")}`;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return "Unable to fetch the alarm list";
  }
}

function print(found: readonly Health[], output: Output, { stderr }: CliIo): void {
  printReport(output, {
    simple(text) {
      for (const { endpoint, took, error } of found) {
        if (error === "") {
          text.line(`${endpoint} is healthy: successfully committed proposal: took = ${took}`);
        } else {
          stderr.write(`${endpoint} is unhealthy: failed to commit proposal: ${error}\n`);
        }
      }
    },
    fields(text) {
      for (const { endpoint, took, error } of found) {
        text.line(`"Endpoint" : ${goQuoteText(endpoint)}`);
        text.line(`"Health" : ${error === ""}`);
        text.line(`"Took" : ${took}`);
        text.line(`"Error" : ${error}`);
        text.line();
      }
    },
    table: () =>
      asciiTable(
        healthColumns,
        found.map(({ endpoint, took, error }) => [endpoint, String(error === ""), took, error]),
      ),
    json: () => `[${found.map(healthJson).join(",")}]`,
  });
}

function healthJson({ endpoint, took, error }: Health): string {
  const members = [
    `"endpoint":${goJsonString(endpoint)}`,
    `"health":${error === ""}`,
    `"took":${goJsonString(took)}`,
    ...(error === "" ? [] : [`"error":${goJsonString(error)}`]),
  ];
  return `{${members.join(",")}}`;
}

export async function status(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const setting = await loadCommandConfig(invocation);
  const { responses, lastError } = await queryEach({
    endpoints: await clusterEndpoints(flags, setting),
    setting,
    io,
    what: "status",
    query: (caller) => caller.unary(Status, StatusRequest.create({ withAppliance: true }), setting.options),
  });
  const columns = statusColumns.filter(({ isWide }) => !isWide || flags.bool("wide"));
  // Scripts split the simple format by position, and it ends with a list of errors, so it gets no further columns.
  const hasAppliance = responses.some(({ response }) => response.appliance !== undefined);
  const tableColumns = hasAppliance ? [...columns, ...applianceColumns] : columns;
  const titles = tableColumns.map(({ title }) => title);
  const tableRow = (response: EndpointStatus): string[] => tableColumns.map(({ format }) => format(response));
  printReport(setting.output, {
    simple(text) {
      for (const response of responses) text.line(columns.map(({ format }) => format(response)).join(", "));
    },
    fields(text) {
      for (const response of responses) statusLines(text, response);
    },
    table: () => asciiTable(titles, responses.map(tableRow)),
    json: () => `[${responses.map(statusJson).join(",")}]`,
  });
  if (lastError !== undefined) throw new QuietExit(exitCodes.error);
}

function statusLines(text: TextOutput, { endpoint, response }: EndpointStatus): void {
  headerFields(text, response.header);
  text.line(`"Version" : ${goQuoteText(response.version)}`);
  text.line(`"DBSize" : ${response.dbSize}`);
  text.line(`"Leader" : ${response.leader}`);
  text.line(`"IsLearner" : ${response.isLearner}`);
  text.line(`"RaftIndex" : ${response.raftIndex}`);
  text.line(`"RaftAppliedIndex" : ${response.raftAppliedIndex}`);
  text.line(`"Errors" : [${response.errors.join(" ")}]`);
  text.line(`"Endpoint" : ${goQuoteText(endpoint)}`);
  if (response.appliance !== undefined) {
    text.line(`"ApplianceVersion" : ${goQuoteText(response.appliance.version)}`);
    text.line(`"ApplianceCommit" : ${goQuoteText(response.appliance.commit)}`);
  }
  text.line();
}

function statusJson({ endpoint, response }: EndpointStatus): string {
  return `{"Endpoint":${goJsonString(endpoint)},"Status":${messageJson(StatusResponse, response)}}`;
}

type HashResponse = EndpointResponse<etcdserverpb.HashKVResponse>;

export async function hashKv(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const revision = flags.integer("rev");
  const setting = await loadCommandConfig(invocation);
  const { responses, lastError } = await queryEach({
    endpoints: await clusterEndpoints(flags, setting),
    setting,
    io,
    what: "hash",
    query: (caller) => caller.unary(HashKV, HashKVRequest.create({ revision }), setting.options),
  });
  printReport(setting.output, {
    simple(text) {
      for (const response of responses) text.line(hashRow(response).join(", "));
    },
    fields(text) {
      for (const response of responses) hashLines(text, response);
    },
    table: () => asciiTable(["endpoint", "hash"], responses.map(hashRow)),
    json: () => `[${responses.map(hashJson).join(",")}]`,
  });
  if (lastError !== undefined) throw asCliError(lastError);
}

function hashRow({ endpoint, response }: HashResponse): string[] {
  return [endpoint, String(response.hash)];
}

function hashLines(text: TextOutput, { endpoint, response }: HashResponse): void {
  headerFields(text, response.header);
  text.line(`"Endpoint" : ${goQuoteText(endpoint)}`);
  text.line(`"Hash" : ${response.hash}`);
  text.line();
}

function hashJson({ endpoint, response }: HashResponse): string {
  return `{"Endpoint":${goJsonString(endpoint)},"HashKV":${messageJson(HashKVResponse, response)}}`;
}

interface EndpointResponse<T> {
  readonly endpoint: string;
  readonly response: T;
}

interface EndpointQuery<T> {
  readonly endpoints: readonly string[];
  readonly setting: CommandConfig;
  readonly io: CliIo;
  /** What is requested, such as `status`, for the error message. */
  readonly what: string;
  query(caller: UnaryCaller): Promise<T>;
}

/** Queries one endpoint after the other. Failures are printed to standard error. */
async function queryEach<T>({ endpoints, setting, io, what, query }: EndpointQuery<T>) {
  const responses: EndpointResponse<T>[] = [];
  let lastError: ClientError | undefined;
  await checkCredentials(setting);
  for (const endpoint of endpoints) {
    await withEndpoint(setting, endpoint, async (caller) => {
      try {
        responses.push({ endpoint, response: await query(caller) });
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        lastError = error;
        const text = formatUpstreamError(error);
        io.stderr.write(`Failed to get the ${what} of endpoint ${endpoint} (${text})\n`);
      }
    });
  }
  return { responses, lastError };
}
