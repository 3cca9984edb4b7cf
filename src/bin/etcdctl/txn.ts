import {
  badArguments,
  badInput,
  type CliInvocation,
  type CliIo,
  type Command,
  goQuote,
  parseCommandLine,
  parseGoInt,
  QuietExit,
  scanGoQuoted,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { del, get, put } from "./commands/nested.ts";
import { withConnection } from "./connection.ts";
import {
  deleteFields,
  deleteLines,
  parseDeleteRequest,
  parsePutRequest,
  parseRangeRequest,
  putFields,
  putLines,
  rangeFields,
  rangeLines,
} from "./kv.ts";
import { headerFields, type Output, printResponse } from "./print.ts";

const { Txn } = services["etcdserverpb.KV"];
const { Compare, CompareResult, CompareTarget } = etcdserverpb;

export async function txn(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length !== 0) throw badArguments("txn command does not accept argument");
  await withConnection(invocation, async ({ caller, output, options }) => {
    const message = await caller.unary(Txn, await readRequest(invocation), options);
    printResponse(output, {
      codec: etcdserverpb.TxnResponse,
      message,
      simple: (text) => txnLines(text, message, output),
      fields: (text) => txnFields(text, message),
    });
  });
}

/** Parses three lists of lines, each ended by an empty one. @throws {CliError} */
async function readRequest({ io, flags }: CliInvocation): Promise<etcdserverpb.TxnRequest> {
  const isInteractive = flags.bool("interactive");
  const section = async <T>(title: string, parse: (line: string) => T | Promise<T>) => {
    if (isInteractive) io.stdout.write(`${title}:\n`);
    const items: T[] = [];
    for (;;) {
      const line = (await io.stdin.readLine())?.trim();
      if (line === undefined) throw badInput("EOF");
      if (line === "") return items;
      items.push(await parse(line));
    }
  };
  const requestOf = (line: string) => parseRequest(line, io);
  return etcdserverpb.TxnRequest.create({
    compare: await section("compares", parseCompare),
    success: await section("success requests (get, put, del)", requestOf),
    failure: await section("failure requests (get, put, del)", requestOf),
  });
}

function txnLines(text: TextOutput, response: etcdserverpb.TxnResponse, style: Output): void {
  text.line(response.succeeded ? "SUCCESS" : "FAILURE");
  for (const { responseDeleteRange, responsePut, responseRange } of response.responses) {
    text.line();
    if (responseDeleteRange !== undefined) deleteLines(text, responseDeleteRange, style);
    else if (responsePut !== undefined) putLines(text, responsePut, style);
    else if (responseRange !== undefined) rangeLines(text, responseRange, style);
  }
}

function txnFields(text: TextOutput, response: etcdserverpb.TxnResponse): void {
  headerFields(text, response.header);
  text.line(`"Succeeded" : ${response.succeeded}`);
  for (const { responseDeleteRange, responsePut, responseRange } of response.responses) {
    if (responseDeleteRange !== undefined) deleteFields(text, responseDeleteRange);
    else if (responsePut !== undefined) putFields(text, responsePut);
    else if (responseRange !== undefined) rangeFields(text, responseRange);
  }
}

// Comparisons of a transaction, one per line: `mod("key") > "0"`.

const results = new Map<string, etcdserverpb.CompareResult>([
  ["=", CompareResult.EQUAL],
  ["!=", CompareResult.NOT_EQUAL],
  [">", CompareResult.GREATER],
  ["<", CompareResult.LESS],
]);

type CompareFields = (value: Buffer) => Partial<etcdserverpb.Compare>;

const decimal = (value: Buffer): bigint => parseGoInt(value.toString(), 10);
const version: CompareFields = (value) => ({ target: CompareTarget.VERSION, version: decimal(value) });
const create: CompareFields = (value) => ({ target: CompareTarget.CREATE, createRevision: decimal(value) });
const mod: CompareFields = (value) => ({ target: CompareTarget.MOD, modRevision: decimal(value) });
const content: CompareFields = (value) => ({ target: CompareTarget.VALUE, value });
/** The lease ID is hexadecimal, as in all other commands. Upstream etcdctl crashes on this comparison. */
const lease: CompareFields = (value) => ({ target: CompareTarget.LEASE, lease: parseGoInt(value.toString(), 16) });

const targets = new Map<string, CompareFields>([
  ["ver", version],
  ["version", version],
  ["c", create],
  ["create", create],
  ["m", mod],
  ["mod", mod],
  ["val", content],
  ["value", content],
  ["lease", lease],
]);

/** @throws {CliError} with the line */
export function parseCompare(line: string): etcdserverpb.Compare {
  const open = line.indexOf("(");
  if (open === -1) throw badInput(`malformed comparison: ${line}`);
  const target = line.slice(0, open);
  const parsed = parseRelation(line.slice(open + 1));
  if (parsed.fault !== undefined) {
    const got = `${target}(${goQuote(parsed.key)}) ${parsed.operator} ${goQuote(parsed.value)}`;
    throw badInput(`malformed comparison: ${line}; got ${got}`);
  }
  const fill = targets.get(target);
  if (fill === undefined) {
    throw badInput(`malformed comparison: ${line} (unknown target ${target})`);
  }
  const result = results.get(parsed.operator);
  if (result === undefined) {
    throw badInput(`malformed comparison: ${line} (unknown operator ${parsed.operator})`);
  }
  try {
    return Compare.create({ key: parsed.key, result, ...fill(parsed.value) });
  } catch (error) {
    throw badInput(`invalid txn compare request: ${line}`, { cause: error });
  }
}

interface Relation {
  readonly key: Buffer;
  readonly operator: string;
  readonly value: Buffer;
  /** The first part that could not be parsed. The parts before it are valid. */
  readonly fault?: "key" | "operator" | "value";
}

const nothing = Buffer.alloc(0);

/** Parses `"key") operator "value"` like Go's `Sscanf("%q) %s %q")`. */
function parseRelation(text: string): Relation {
  const key = scanGoQuoted(text, skipBlanks(text, 0));
  if (key === undefined) return { key: nothing, operator: "", value: nothing, fault: "key" };
  const operator = /^\)\s+(\S+)/.exec(text.slice(key.end));
  if (operator === null) {
    return { key: key.bytes, operator: "", value: nothing, fault: "operator" };
  }
  const relation = { key: key.bytes, operator: operator[1]! };
  const after = key.end + operator[0].length;
  const start = skipBlanks(text, after);
  const value = start === after ? undefined : scanGoQuoted(text, start);
  if (value === undefined) return { ...relation, value: nothing, fault: "value" };
  return { ...relation, value: value.bytes };
}

function skipBlanks(text: string, at: number): number {
  while (text[at] === " " || text[at] === "\t") at += 1;
  return at;
}

// Requests of a transaction, one per line: `put key value`, with the flags of the commands.

/** The commands allowed in a transaction. */
const commands: Command = { name: "", short: "", commands: [put, get, del] };

/** @throws {CliError} with the line, or with the command's own message about its arguments */
async function parseRequest(line: string, io: CliIo): Promise<etcdserverpb.RequestOp> {
  const words = splitWords(line);
  if (words.length < 2) throw badInput(`invalid txn compare request: ${line}`);
  const { command, args, flags } = parseTxnCommand(words, line);
  if (command === put) {
    const requestPut = await parsePutRequest(args, flags, noValue);
    return etcdserverpb.RequestOp.create({ requestPut });
  }
  if (command === get) {
    return etcdserverpb.RequestOp.create({ requestRange: parseRangeRequest(args, flags) });
  }
  const requestDeleteRange = parseDeleteRequest(args, flags, io.stderr);
  return etcdserverpb.RequestOp.create({ requestDeleteRange });
}

/** Standard input contains the transaction itself, so a value must be in its line. */
const noValue = async (): Promise<Buffer> => Buffer.alloc(0);

function parseTxnCommand(words: readonly string[], line: string) {
  try {
    const { path, args, flags } = parseCommandLine(commands, words);
    const command = path.at(-1)!;
    if (command !== commands && !flags.bool("help")) return { command, args, flags };
  } catch (error) {
    if (error instanceof QuietExit) throw error;
  }
  throw badInput(`invalid txn request: ${line}`);
}

/** Words may be in single quotes, taken literally, or in double quotes, with Go's escapes. @throws {CliError} */
export function splitWords(line: string): string[] {
  const words = line.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\s]\S*[^'"\s]?/g) ?? [];
  return words.map((word) => {
    if (word.startsWith("'")) return word.slice(1, -1);
    if (!word.startsWith('"')) return word;
    const unquoted = scanGoQuoted(word, 0);
    if (unquoted === undefined) throw badInput("invalid syntax");
    return unquoted.bytes.toString();
  });
}
