import { type CallOptions, prefixRange, readInParts, type UnaryCaller } from "../../client/light/index.ts";
import {
  escapeControls,
  goJsonString,
  goQuote,
  humanBytes,
  isExactText,
  prefixEnd,
} from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, ProgressLine, unsupported } from "../../platform/cli/index.ts";
import type { mvccpb } from "../../wire/protobuf/index.ts";
import { withClient, withConnection } from "./connection.ts";
import { hexEscapes, type Output } from "./print.ts";

export async function ls(invocation: CliInvocation): Promise<void> {
  const { levels, revision } = parseLevelOperands(invocation);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const { format, text } = output;
    if (format !== "simple" && format !== "json") throw unsupported(format);
    const { prefix } = levels;
    const scan = scanKeys({ caller, options, prefix, revision, isWithValues: false });
    let count = 0;
    if (format === "json") text.raw("[");
    for (let found = await scan.next(); found.done !== true;) {
      const shown = shownAt(found.value.key, levels, 1);
      if (format === "json") text.raw(count === 0 ? "" : ",", entryJson(shown));
      else text.line(formatName(shown.name, invocation));
      count += 1;
      found = await scan.next(shown.isPrefix ? shown.name : undefined);
    }
    if (format === "json") text.line("]");
    text.flush();
  });
}

/** Like ls(1), quotes an unprintable name for a terminal, and leaves it unchanged for a script. */
function formatName(name: Buffer, { flags, io }: CliInvocation): Buffer | string {
  if (flags.bool("hex")) return hexEscapes(name);
  const text = name.toString();
  const isPrintable = isExactText(text) && escapeControls(text) === text;
  return isPrintable || !io.stdout.isTerminal ? name : goQuote(name);
}

function entryJson({ name, isPrefix }: Shown): string {
  return `{"name":${escapeControls(goJsonString(name.toString()))},"prefix":${isPrefix}}`;
}

const indent = "  ";

/** Prints the keys while it reads them, so it has to remember only the path of the previous key. */
export async function tree(invocation: CliInvocation): Promise<void> {
  const { levels, revision } = parseLevelOperands(invocation);
  const depth = invocation.flags.number("depth") || Number.POSITIVE_INFINITY;
  await withConnection(invocation, async ({ caller, output, options }) => {
    const { format, text } = output;
    if (format !== "simple" && format !== "json") throw unsupported(format);
    const { prefix } = levels;
    const scan = scanKeys({ caller, options, prefix, revision, isWithValues: false });
    /** The levels of the last key, which are already printed. */
    let above: readonly Buffer[] = [];
    let count = 0;
    using progress = new ProgressLine(invocation.io);
    if (format === "json") text.raw('{"changed":false,"entries":[');
    for (let keys = 0, found = await scan.next(); found.done !== true; keys++) {
      progress.show(() => `${keys} keys`);
      const { name, isPrefix } = shownAt(found.value.key, levels, depth);
      const parts = splitIntoParts(name, levelEnds(name, levels));
      const paths = parts.map(({ path }) => path);
      const common = paths.findIndex((path, level) => above[level]?.equals(path) !== true);
      for (const [level, { path, text: part }] of parts.entries()) {
        if (level < common) continue;
        // The first level shows the whole path; the others are below it.
        const shown = level === 0 ? path : part;
        const entry = { name: path, isPrefix: isPrefix || level < parts.length - 1 };
        if (format === "json") text.raw(count++ === 0 ? "" : ",", entryJson(entry));
        else text.line(indent.repeat(level), formatName(shown, invocation));
      }
      above = paths;
      found = await scan.next(isPrefix ? name : undefined);
    }
    if (format === "json") text.line("]}");
    text.flush();
  });
}

interface Part {
  /** The key from its beginning up to the end of this level. */
  readonly path: Buffer;
  /** The text of this level only. */
  readonly text: Buffer;
}

function splitIntoParts(name: Buffer, ends: readonly number[]): Part[] {
  return ends.map((end, level) => ({
    path: name.subarray(0, end),
    text: name.subarray(level === 0 ? 0 : ends[level - 1]!, end),
  }));
}

interface Usage {
  readonly name: Buffer;
  keys: number;
  /** Size of keys and values. */
  bytes: number;
}

export async function du(invocation: CliInvocation): Promise<void> {
  const { levels, revision } = parseLevelOperands(invocation);
  const depth = invocation.flags.number("depth");
  const hasHistory = invocation.flags.bool("history");
  if (hasHistory && revision > 0) throw badArguments("--history counts all revisions, and accepts no --rev");
  if (depth === 0) throw badArguments("--depth must be at least 1");
  const count = async (output: Output, pairs: AsyncIterable<mvccpb.KeyValue>): Promise<void> => {
    const { format, text } = output;
    if (format !== "simple" && format !== "json") throw unsupported(format);
    const progress = new ProgressLine(invocation.io);
    const total: Usage = { name: levels.prefix, keys: 0, bytes: 0 };
    const print = makePrinter(output, invocation);
    const usages = new Map<string, Usage>();
    const flush = (): void => {
      for (const id of [...usages.keys()].sort()) print(usages.get(id)!);
      usages.clear();
    };
    try {
      for await (const { key, value } of pairs) {
        const id = shownAt(key, levels, depth).name.toString("latin1");
        // Current keys arrive in order, so a prefix is complete when the next one begins.
        if (!hasHistory && !usages.has(id)) flush();
        const usage = usages.get(id) ?? { name: Buffer.from(id, "latin1"), keys: 0, bytes: 0 };
        usages.set(id, usage);
        add(usage, key.length + value.length);
        add(total, key.length + value.length);
        progress.show(() => `${total.keys} keys, ${humanBytes(total.bytes)}`);
      }
    } finally {
      progress.clear();
    }
    flush();
    if (format === "json") text.line(`],"total":${usageJson(total)},"changed":false}`);
    else text.line(usageLine(total, "total"));
    text.flush();
  };
  const { prefix } = levels;
  if (!hasHistory)
    return withConnection(invocation, (open) =>
      count(open.output, scanKeys({ ...open, prefix, revision, isWithValues: true })),
    );
  const { scanRevisions } = await import("../../admin/history/key-history.ts");
  await withClient(invocation, (open) => count(open.output, scanRevisions(open, prefixRange(prefix))));
}

function add(usage: Usage, bytes: number): void {
  usage.keys += 1;
  usage.bytes += bytes;
}

function makePrinter({ format, text }: Output, invocation: CliInvocation): (usage: Usage) => void {
  let isFirst = true;
  if (format === "json") text.raw('{"prefixes":[');
  return (usage) => {
    if (format === "json") text.raw(isFirst ? "" : ",", usageJson(usage));
    else text.line(usageLine(usage, formatName(usage.name, invocation).toString()));
    isFirst = false;
  };
}

function usageLine({ bytes, keys }: Usage, name: string): string {
  return `${humanBytes(bytes)}\t${keys}\t${name}`;
}

function usageJson({ name, keys, bytes }: Usage): string {
  return `{"name":${escapeControls(goJsonString(name.toString()))},"keys":${keys},"bytes":${bytes}}`;
}

interface LevelOperands {
  readonly levels: Levels;
  /** The revision to read, or 0 for the current revision. */
  readonly revision: number;
}

/** Parses `[prefix]` with `--separator` and `--rev`. @throws {CliError} */
function parseLevelOperands({ args, flags, path }: CliInvocation): LevelOperands {
  const [prefix = "", ...others] = args;
  const { name } = path.at(-1)!;
  if (others.length > 0) throw badArguments(`${name} takes one prefix, received ${args.length}`);
  const separator = Buffer.from(flags.text("separator"));
  if (separator.length === 0) throw badArguments("--separator must not be empty");
  const revision = Math.max(0, flags.number("rev"));
  return { levels: { prefix: Buffer.from(prefix), separator }, revision };
}

interface Scan {
  readonly caller: UnaryCaller;
  readonly options: CallOptions;
  readonly prefix: Buffer;
  /** The revision to read. With 0, the whole scan uses the revision that is current when it starts. */
  readonly revision: number;
  readonly isWithValues: boolean;
}

/**
 * The key-values below the prefix in key order, all at one revision. The consumer may return a prefix of the current
 * key to skip all other keys below it. @throws {ClientError}
 */
async function* scanKeys({
  caller,
  options,
  prefix,
  revision,
  isWithValues,
}: Scan): AsyncGenerator<mvccpb.KeyValue, void, Buffer | undefined> {
  const range = prefixRange(prefix);
  const parts = readInParts(caller, { range, revision, isKeysOnly: !isWithValues }, options);
  /** Keys below this prefix are skipped. */
  let done: Buffer | undefined;
  for (let part = await parts.next(); part.done !== true;) {
    for (const pair of part.value.kvs) {
      if (done !== undefined && startsWith(pair.key, done)) continue;
      done = yield pair;
    }
    const last = part.value.kvs.at(-1);
    const isLastDone = done !== undefined && last !== undefined && startsWith(last.key, done);
    part = await parts.next(isLastDone ? prefixEnd(done!) : undefined);
  }
}

function startsWith(key: Buffer, prefix: Buffer): boolean {
  return key.subarray(0, prefix.length).equals(prefix);
}

// Keys as paths. Pure functions.

export interface Levels {
  /** The common prefix of all keys; its own separators do not count. */
  readonly prefix: Buffer;
  /** The separator is never empty. */
  readonly separator: Buffer;
}

/**
 * Where each level of the key ends, including its separator; the last one ends with the key. A separator directly after
 * the prefix belongs to the first level, so that "/a" and "/a/" show the same keys below them.
 */
export function levelEnds(key: Buffer, levels: Levels): number[] {
  const { separator } = levels;
  const ends: number[] = [];
  for (let from = firstLevelStart(key, levels); ;) {
    const at = key.indexOf(separator, from);
    if (at === -1) break;
    from = at + separator.length;
    ends.push(from);
  }
  if (ends.at(-1) !== key.length) ends.push(key.length);
  return ends;
}

function firstLevelStart(key: Buffer, { prefix, separator }: Levels): number {
  const end = prefix.length + separator.length;
  return key.subarray(prefix.length, end).equals(separator) ? end : prefix.length;
}

/** The part shown of a key: the key itself, or the prefix that it is below. */
export interface Shown {
  readonly name: Buffer;
  /** Whether the name ends in a separator, in which case there may be other keys below it. */
  readonly isPrefix: boolean;
}

/** The first `depth` levels of the key. */
export function shownAt(key: Buffer, levels: Levels, depth: number): Shown {
  const end = levelEnds(key, levels)[depth - 1];
  if (end === undefined) return { name: key, isPrefix: false };
  const separatorStart = end - levels.separator.length;
  const isPrefix =
    separatorStart >= firstLevelStart(key, levels) && key.subarray(separatorStart, end).equals(levels.separator);
  return { name: key.subarray(0, end), isPrefix };
}
