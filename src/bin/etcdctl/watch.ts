import { runChild } from "../../admin/run-child.ts";
import { type Client, WatchCanceled, type WatchOptions } from "../../client/core/index.ts";
import { ClientError, formatUpstreamError, prefixRange } from "../../client/light/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import {
  badArguments,
  badInput,
  CliError,
  type CliInvocation,
  type CliIo,
  type Command,
  exitCodes,
  type FlagValues,
  goQuote,
  goQuoteText,
  parseCommandLine,
  QuietExit,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import { watchFlags } from "./commands/nested.ts";
import { withClient } from "./connection.ts";
import { headerFields, keyValueFields, keyValueLines, messageJson, type Output, printResponse } from "./print.ts";
import { splitWords } from "./txn.ts";

const { ResponseHeader, WatchResponse } = etcdserverpb;
const { Event, EventType, KeyValue } = mvccpb;

export async function watch(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const environment = watchedByEnvironment(io);
  if (flags.bool("interactive")) {
    await withClient(invocation, ({ client, output }) => watchByLines({ client, output, io }, environment));
    return;
  }
  const spec = parseWatchSpec(invocation, environment);
  await withClient(invocation, ({ client, output }) => followWatch({ client, output, io }, spec));
  throw new CliError(exitCodes.interrupted, "watch is canceled by the server");
}

// Interactive mode: lines of standard input are "watch …" or "progress", and all watches run concurrently.

/** @param environment from `watchedByEnvironment` @throws {CliError} @throws {QuietExit} */
async function watchByLines(context: WatchContext, environment: readonly string[]): Promise<void> {
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  const over = new AbortController();
  try {
    for (;;) {
      const line = await Promise.race([failed, context.io.stdin.readLine()]);
      if (line === undefined) {
        throw badInput("error reading watch request line: EOF");
      }
      const spec = runInteractiveCommand(context, line, environment);
      if (spec !== undefined) void followWatch({ ...context, signal: over.signal }, spec).catch(fail);
    }
  } finally {
    over.abort();
  }
}

/** Runs commands that need no watch, and returns a watch to start. @throws {CliError} */
function runInteractiveCommand(
  { client, io }: WatchContext,
  line: string,
  environment: readonly string[],
): WatchSpec | undefined {
  const words = splitWords(line);
  const printError = (text: string) => io.stderr.write(`${text}\n`);
  switch (words[0]) {
    case undefined:
      printError(`Invalid command: ${line} (watch and progress supported)`);
      return undefined;
    case "progress":
      client.requestProgress({ requiresLeader: true });
      return undefined;
    case "watch":
      if (words.length > 1 || environment.length > 0) return parseWatchLine(words, environment);
      printError(`Invalid command ${line} (command type or key is not provided)`);
      return undefined;
    default:
      printError(`Invalid command ${line} (only support watch)`);
      return undefined;
  }
}

const commands: Command = { name: "", short: "", commands: [{ name: "watch", short: "", flags: watchFlags }] };

function parseWatchLine(words: readonly string[], environment: readonly string[]): WatchSpec {
  try {
    return parseWatchSpec(parseCommandLine(commands, words), environment);
  } catch (error) {
    if (error instanceof CliError || error instanceof QuietExit) throw error;
    throw badArguments(errorMessage(error), { cause: error });
  }
}

interface WatchContext {
  readonly client: Client;
  readonly output: Output;
  readonly io: CliIo;
  /** Ends the watch silently. */
  readonly signal?: AbortSignal;
}

/**
 * Prints the events, and runs the given program for each, until the server ends the watch, which is reported on
 * standard error.
 * @throws {QuietExit} if the program fails
 */
async function followWatch(context: WatchContext, spec: WatchSpec): Promise<void> {
  const { client, output, io, signal } = context;
  try {
    for await (const response of client.watch({ ...spec.options, signal })) {
      if (response.events.length === 0) {
        io.stdout.write(`progress notify: ${response.header?.revision ?? 0}\n`);
      }
      printWatchResponse(output, response);
      for (const event of response.events) {
        await runForEvent(io, spec.program, { event, revision: response.header?.revision ?? 0 });
      }
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    io.stderr.write(`watch was canceled (${formatUpstreamError(error)})\n`);
    printWatchResponse(output, lastResponse(error));
  }
}

/** Returns the final response that upstream etcdctl prints when a watch ends with this error. */
function lastResponse(error: ClientError): etcdserverpb.WatchResponse {
  if (error instanceof WatchCanceled) return error.response;
  return etcdserverpb.WatchResponse.create({ canceled: true });
}

interface RevisionEvent {
  readonly event: mvccpb.Event;
  /** The revision in the header of the response that carried the event. */
  readonly revision: number;
}

async function runForEvent(
  io: CliIo,
  [program, ...args]: readonly string[],
  { event, revision }: RevisionEvent,
): Promise<void> {
  if (program === undefined) return;
  const { key, value } = event.kv ?? mvccpb.KeyValue.create();
  const env = {
    ETCD_WATCH_REVISION: String(revision),
    ETCD_WATCH_EVENT_TYPE: goQuoteText(eventTypeName(event.type)),
    ETCD_WATCH_KEY: goQuote(key),
    ETCD_WATCH_VALUE: goQuote(value),
  };
  const end = await runChild([program, ...args], { ...io.env, ...env });
  if (end.kind === "succeeded") return;
  const words = [program, ...args].map(goQuoteText).join(" ");
  io.stderr.write(`command [${words}] error (${end.text})\n`);
  throw new QuietExit(exitCodes.error);
}

/** The watch defined by a command line, and the program to run for each event. */
interface WatchSpec {
  readonly options: WatchOptions;
  /** The program and its arguments, or empty if no program is to be run. */
  readonly program: readonly string[];
}

interface WatchWords {
  readonly args: readonly string[];
  readonly argsBeforeDash: number | undefined;
  readonly flags: FlagValues;
}

/** Key and end of range from `ETCDCTL_WATCH_*`. @throws {CliError} for an end without a key */
export function watchedByEnvironment({ env }: CliIo): readonly string[] {
  const { ETCDCTL_WATCH_KEY: key = "", ETCDCTL_WATCH_RANGE_END: end = "" } = env;
  if (key !== "") return end === "" ? [key] : [key, end];
  if (end === "") return [];
  const text = `ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${goQuoteText(end)}`;
  throw badArguments(text);
}

/**
 * Keys come either from the environment or from the operands, not from both; the program follows "--".
 * @param environment from `watchedByEnvironment` @throws {CliError}
 */
export function parseWatchSpec({ args, argsBeforeDash, flags }: WatchWords, environment: readonly string[]): WatchSpec {
  const program = argsBeforeDash === undefined ? [] : args.slice(argsBeforeDash);
  if (argsBeforeDash !== undefined && program.length === 0) {
    throw badNumber(" (found separator --, but no commands)");
  }
  const operands = args.slice(0, argsBeforeDash);
  if (operands.length > 0 && environment.length > 0) {
    throw badNumber(" (found conflicting environment key)");
  }
  const [key, end, ...others] = operands.length > 0 ? operands : environment;
  if (key === undefined || others.length > 0) throw badNumber();
  const isPrefix = flags.bool("prefix");
  if (end !== undefined && isPrefix) {
    throw badArguments("`range_end` and `--prefix` are mutually exclusive");
  }
  return {
    program,
    options: {
      ...parseKeyRange({ key, end, isPrefix }),
      startRevision: Math.max(0, flags.number("rev")),
      prevKv: flags.bool("prev-kv"),
      progressNotify: flags.bool("progress-notify"),
      requiresLeader: true,
    },
  };
}

interface KeyWords {
  readonly key: string;
  readonly end: string | undefined;
  readonly isPrefix: boolean;
}

function parseKeyRange({ key, end, isPrefix }: KeyWords): Pick<WatchOptions, "key" | "rangeEnd"> {
  const bytes = Buffer.from(key);
  if (isPrefix) return prefixRange(bytes);
  return end === undefined ? { key: bytes } : { key: bytes, rangeEnd: Buffer.from(end) };
}

function badNumber(more = ""): CliError {
  return badArguments(`bad number of arguments${more}`);
}

type Response = etcdserverpb.WatchResponse;

/** Prints one response of a watch. @throws {CliError} for the format "table" */
function printWatchResponse(output: Output, message: Response): void {
  printResponse(output, {
    codec: WatchResponse,
    message,
    simple: (text) => simpleLines(text, message, output),
    fields: (text) => fieldLines(text, message),
    json: () => json(message),
    protobuf: () => protobuf(message),
  });
}

function eventTypeName(type: mvccpb.EventType): "PUT" | "DELETE" {
  return type === EventType.DELETE ? "DELETE" : "PUT";
}

function simpleLines(text: TextOutput, { events }: Response, style: Output): void {
  for (const { type, kv, prevKv } of events) {
    text.line(eventTypeName(type));
    if (prevKv !== undefined) keyValueLines(text, prevKv, style);
    keyValueLines(text, kv ?? KeyValue.create(), style);
  }
}

function fieldLines(text: TextOutput, { header, events }: Response): void {
  headerFields(text, header);
  for (const { type, kv, prevKv } of events) {
    text.line(`"Type" : ${eventTypeName(type)}`);
    if (prevKv !== undefined) keyValueFields(text, prevKv, "Prev");
    keyValueFields(text, kv ?? KeyValue.create());
  }
}

/** Upstream etcdctl prints a structure of its client library, with Go's field names, including empty fields. */
function json({ header, events, compactRevision, canceled, created }: Response): string {
  const members = [
    `"Header":${messageJson(ResponseHeader, header ?? ResponseHeader.create())}`,
    `"Events":[${events.map((event) => messageJson(Event, event)).join(",")}]`,
    `"CompactRevision":${compactRevision}`,
    `"Canceled":${canceled}`,
    `"Created":${created}`,
  ];
  return `{${members.join(",")}}`;
}

/** The client library's structure has no watch ID. */
function protobuf({ header, events, compactRevision, canceled, created }: Response): Buffer {
  return WatchResponse.encode(
    WatchResponse.create({ header: header ?? ResponseHeader.create(), events, compactRevision, canceled, created }),
  );
}
