import { type KeyRange, prefixRange } from "../../client/light/index.ts";
import { errorMessage, goBase64 } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliOutput,
  exitCodes,
  type FlagValues,
  parseGoInt,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { withClient, withConnection } from "./connection.ts";
import { isSerializable } from "./global-flags.ts";
import {
  headerFields,
  type KeyValueStyle,
  keyValueFields,
  keyValueLines,
  messageJson,
  messageJsonMembers,
  type Output,
  printResponse,
} from "./print.ts";

const { Range, RangeStream, Put, DeleteRange, Compact } = services["etcdserverpb.KV"];
const { RangeRequest, SortOrder, SortTarget, RangeResponse, ResponseHeader } = etcdserverpb;
const { KeyValue } = mvccpb;

export async function get(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const request = parseRangeRequest(args, flags);
  if (flags.bool("stream")) {
    await withClient(invocation, async ({ client, output, options }) => {
      const parts = client.serverStream(RangeStream, request, options);
      await printParts(parts, output, flags);
    });
    return;
  }
  await withConnection(invocation, async ({ caller, output, options }) => {
    printRange(await caller.unary(Range, request, options), output, flags);
  });
}

/** Prints key-values as they arrive if the output format allows it; otherwise buffers them. */
async function printParts(
  parts: AsyncIterable<etcdserverpb.RangeStreamResponse>,
  output: Output,
  flags: FlagValues,
): Promise<void> {
  const kvs: mvccpb.KeyValue[] = [];
  let last = RangeResponse.create();
  const areLines = output.format === "simple" && !flags.bool("text-json");
  for await (const { rangeResponse = RangeResponse.create() } of parts) {
    last = rangeResponse;
    if (areLines) printRange(rangeResponse, output, flags);
    else for (const pair of rangeResponse.kvs) kvs.push(pair);
  }
  if (!areLines) printRange({ ...last, kvs }, output, flags);
}

function printRange(message: etcdserverpb.RangeResponse, output: Output, flags: FlagValues): void {
  if (flags.bool("count-only") && output.format !== "fields") {
    throw badArguments("--count-only is only for `--write-out=fields`");
  }
  const isValueOnly = flags.bool("print-value-only");
  if (isValueOnly && output.format !== "simple") {
    throw badArguments("print-value-only is only for `--write-out=simple`");
  }
  if (flags.bool("text-json")) {
    if (output.format !== "simple" && output.format !== "json") {
      throw badArguments("--text-json is only for `--write-out=json`");
    }
    output.text.line(textJson(message));
    output.text.flush();
    return;
  }
  printResponse(output, {
    codec: RangeResponse,
    message,
    simple: (text) => rangeLines(text, message, { isHex: output.isHex, isValueOnly }),
    fields: (text) => rangeFields(text, message),
  });
}

export async function put(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const request = await parsePutRequest(args, flags, () => io.stdin.readAll());
  await withConnection(invocation, async ({ caller, output, options }) => {
    const message = await caller.unary(Put, request, options);
    printResponse(output, {
      codec: etcdserverpb.PutResponse,
      message,
      simple: (text) => putLines(text, message, output),
      fields: (text) => putFields(text, message),
    });
  });
}

export async function del(invocation: CliInvocation): Promise<void> {
  const request = parseDeleteRequest(invocation.args, invocation.flags, invocation.io.stderr);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const message = await caller.unary(DeleteRange, request, options);
    printResponse(output, {
      codec: etcdserverpb.DeleteRangeResponse,
      message,
      simple: (text) => deleteLines(text, message, output),
      fields: (text) => deleteFields(text, message),
    });
  });
}

export async function compact(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length !== 1) throw badArguments("compaction command needs 1 argument");
  const revision = parseRevision(args[0]!);
  const physical = flags.bool("physical");
  await withConnection(invocation, async ({ caller, options }) => {
    const request = etcdserverpb.CompactionRequest.create({ revision, physical });
    await caller.unary(Compact, request, options);
    io.stdout.write(`compacted revision ${revision}\n`);
  });
}

function parseRevision(text: string): bigint {
  try {
    return parseGoInt(text, 10);
  } catch (error) {
    throw new CliError(exitCodes.error, errorMessage(error), { cause: error });
  }
}

const orders: Readonly<Record<string, etcdserverpb.SortOrder>> = {
  "": SortOrder.NONE,
  ASCEND: SortOrder.ASCEND,
  DESCEND: SortOrder.DESCEND,
};
const targets: Readonly<Record<string, etcdserverpb.SortTarget>> = {
  "": SortTarget.KEY,
  CREATE: SortTarget.CREATE,
  KEY: SortTarget.KEY,
  MODIFY: SortTarget.MOD,
  VALUE: SortTarget.VALUE,
  VERSION: SortTarget.VERSION,
};

/** The request of `get`, also within a transaction. @throws {CliError} */
export function parseRangeRequest(args: readonly string[], flags: FlagValues): etcdserverpb.RangeRequest {
  if (args.length === 0) {
    throw badArguments("get command needs one argument as key and an optional argument as range_end");
  }
  rejectBothRanges(flags);
  if (flags.bool("keys-only") && flags.bool("count-only")) {
    throw badArguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one");
  }
  const serializable = isSerializable(flags);
  const { key, rangeEnd } = parseKeyRange(args, flags);
  const sortTarget = parseChoice(flags.text("sort-by"), targets, "target");
  const sortOrder = parseChoice(flags.text("order"), orders, "order");
  const revision = flags.integer("rev");
  const created = parseRevisionBounds(flags, "create");
  const modified = parseRevisionBounds(flags, "mod");
  return RangeRequest.create({
    key,
    rangeEnd,
    limit: flags.integer("limit"),
    revision: revision > 0n ? revision : 0n,
    // Keys are sorted already: upstream etcd's client leaves this order out of the request.
    sortOrder: sortTarget === SortTarget.KEY && sortOrder === SortOrder.ASCEND ? SortOrder.NONE : sortOrder,
    sortTarget,
    serializable,
    keysOnly: flags.bool("keys-only"),
    countOnly: flags.bool("count-only"),
    minCreateRevision: created.min,
    maxCreateRevision: created.max,
    minModRevision: modified.min,
    maxModRevision: modified.max,
  });
}

/** Reads `--min-…-rev` and `--max-…-rev`. A value below 1 becomes 0, which means that there is no bound. */
function parseRevisionBounds(flags: FlagValues, kind: "create" | "mod"): { min: bigint; max: bigint } {
  const min = flags.integer(`min-${kind}-rev`);
  const max = flags.integer(`max-${kind}-rev`);
  if (max > 0n && min > max) {
    const what = kind === "create" ? "CreateRev" : "ModRev";
    throw badFeature(`getMin${what}(=${min}) > getMax${what}(=${max})`);
  }
  return { min: min > 0n ? min : 0n, max: max > 0n ? max : 0n };
}

function parseChoice<T>(text: string, choices: Readonly<Record<string, T>>, what: string): T {
  const choice = choices[text.toUpperCase()];
  if (choice === undefined) throw badFeature(`bad sort ${what} ${text}`);
  return choice;
}

function badFeature(message: string): CliError {
  return new CliError(exitCodes.badFeature, message);
}

const putUsageMessage = "put command needs 1 argument and input from stdin or 2 arguments";

/** The request of `put`, also within a transaction. @param readValue supplies a missing value @throws {CliError} */
export async function parsePutRequest(
  args: readonly string[],
  flags: FlagValues,
  readValue: () => Promise<Buffer>,
): Promise<etcdserverpb.PutRequest> {
  const [key, value] = args;
  if (key === undefined) throw badArguments(putUsageMessage);
  const ignoreValue = flags.bool("ignore-value");
  if (ignoreValue && args.length > 1) {
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  }
  return etcdserverpb.PutRequest.create({
    key: Buffer.from(key),
    value: ignoreValue ? Buffer.alloc(0) : await givenOrRead(value, readValue),
    lease: parseLeaseId(flags.text("lease")),
    prevKv: flags.bool("prev-kv"),
    ignoreValue,
    ignoreLease: flags.bool("ignore-lease"),
  });
}

async function givenOrRead(given: string | undefined, readValue: () => Promise<Buffer>): Promise<Buffer> {
  if (given !== undefined) return Buffer.from(given);
  const read = await readValue();
  if (read.length === 0) throw badArguments(putUsageMessage);
  return read;
}

function parseLeaseId(text: string): bigint {
  try {
    return parseGoInt(text, 16);
  } catch (error) {
    throw badArguments(`bad lease ID (${errorMessage(error)}), expecting ID in Hex`);
  }
}

const rangeWarning =
  "In etcd v3.6, the operation will be suspended for a few seconds to provide the user time to verify range.";

/** The request of `del`, also within a transaction; warns of a range without `--range`. @throws {CliError} */
export function parseDeleteRequest(
  args: readonly string[],
  flags: FlagValues,
  stderr: CliOutput,
): etcdserverpb.DeleteRangeRequest {
  if (args.length === 0 || args.length > 2) {
    throw badArguments("del command needs one argument as key and an optional argument as range_end");
  }
  rejectBothRanges(flags);
  const range = parseKeyRange(args, flags);
  if (args.length > 1 && !flags.bool("range")) stderr.write(`${rangeWarning}\n`);
  return etcdserverpb.DeleteRangeRequest.create({ ...range, prevKv: flags.bool("prev-kv") });
}

/** As a key, a zero byte is the lowest possible key. As a range end, it means that the range has no upper bound. */
const zeroByte = Buffer.of(0);
const nothing = Buffer.alloc(0);

/** Parses `<key> [range_end]` with the flags `--prefix` and `--from-key`. @throws {CliError} */
function parseKeyRange(args: readonly string[], flags: FlagValues): KeyRange {
  const isPrefix = flags.bool("prefix");
  const isFromKey = flags.bool("from-key");
  const key = Buffer.from(args[0]!);
  if (args.length > 1) {
    if (isPrefix || isFromKey) {
      throw badArguments("too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    return { key, rangeEnd: Buffer.from(args[1]!) };
  }
  if (isPrefix) return prefixRange(key);
  if (isFromKey) return { key: key.length === 0 ? zeroByte : key, rangeEnd: zeroByte };
  return { key, rangeEnd: nothing };
}

/** @throws {CliError} */
function rejectBothRanges(flags: FlagValues): void {
  if (flags.bool("prefix") && flags.bool("from-key")) {
    throw badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one");
  }
}

// Responses to get, put and del, alone or within a transaction.

export function rangeLines(text: TextOutput, { kvs }: etcdserverpb.RangeResponse, style: KeyValueStyle): void {
  for (const pair of kvs) keyValueLines(text, pair, style);
}

export function rangeFields(text: TextOutput, response: etcdserverpb.RangeResponse): void {
  headerFields(text, response.header);
  for (const pair of response.kvs) keyValueFields(text, pair);
  text.line(`"More" : ${response.more}`);
  text.line(`"Count" : ${response.count}`);
}

export function putLines(text: TextOutput, { prevKv }: etcdserverpb.PutResponse, style: KeyValueStyle): void {
  text.line("OK");
  if (prevKv !== undefined) keyValueLines(text, prevKv, style);
}

export function putFields(text: TextOutput, { header, prevKv }: etcdserverpb.PutResponse): void {
  headerFields(text, header);
  if (prevKv !== undefined) keyValueFields(text, prevKv, "Prev");
}

export function deleteLines(
  text: TextOutput,
  { deleted, prevKvs }: etcdserverpb.DeleteRangeResponse,
  style: KeyValueStyle,
): void {
  text.line(String(deleted));
  for (const pair of prevKvs) keyValueLines(text, pair, style);
}

export function deleteFields(text: TextOutput, response: etcdserverpb.DeleteRangeResponse): void {
  headerFields(text, response.header);
  text.line(`"Deleted" : ${response.deleted}`);
  for (const pair of response.prevKvs) keyValueFields(text, pair, "Prev");
}

/**
 * Like `--write-out=json`, with keys and values as text. Invalid UTF-8 becomes base64, and the name says so:
 * "value_base64". Characters with a meaning in HTML are not escaped.
 */
function textJson(response: etcdserverpb.RangeResponse): string {
  const { header } = response;
  const pairs = response.kvs.map(pairJson).join(",");
  const members = [
    ...(header === undefined ? [] : [`"header":${messageJson(ResponseHeader, header)}`]),
    ...(pairs === "" ? [] : [`"kvs":[${pairs}]`]),
    ...messageJsonMembers(RangeResponse, { ...response, header: undefined, kvs: [] }),
  ];
  return `{${members.join(",")}}`;
}

function pairJson(pair: mvccpb.KeyValue): string {
  const others = messageJsonMembers(KeyValue, { ...pair, key: nothing, value: nothing });
  return `{${[textMember("key", pair.key), ...others, textMember("value", pair.value)].join(",")}}`;
}

function textMember(name: string, bytes: Buffer): string {
  const text = bytes.toString();
  const isText = Buffer.from(text).equals(bytes);
  return isText ? `"${name}":${JSON.stringify(text)}` : `"${name}_base64":${goBase64(bytes)}`;
}
