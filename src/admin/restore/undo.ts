import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type StreamingConnection, settingOf, withClientFor } from "../../bin/etcdctl/connection.ts";
import { changesOf } from "../../bin/etcdctl/history.ts";
import { ClientError, type KeyRange, prefixRange } from "../../client/light/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  goQuote,
  unsupported,
} from "../../platform/cli/index.ts";
import { asOwnerOf, removeAsOwner } from "../../platform/host/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import { ask, oneOf } from "../init/plan.ts";
import { findPoint } from "./backup-settings.ts";
import { wantedPoint } from "./target.ts";

// Limits of undo.

/** For more keys than this, use a restore. */
const undoneKeysMax = 100_000;
/** Keys per range response. */
const keysPerRange = 1_000;
/** Upstream etcd accepts 128 operations in a transaction, and requests of 1.5 MiB. */
const keysPerTxn = 100;
const txnBytesMax = 1 << 20;
/** Lines of the difference that are shown. */
const shownKeysMax = 100;
const shownValueChars = 60;

const { Range, Txn } = services["etcdserverpb.KV"];
const { LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { LeaseTimeToLiveRequest, RangeRequest } = etcdserverpb;

/** Reverts a key or a prefix to an earlier state. */
export async function undo(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const [name, ...others] = args;
  if (name === undefined || others.length > 0) {
    throw badArguments("undo command needs one key, or --prefix and one prefix");
  }
  const isPrefix = flags.bool("prefix");
  const key = Buffer.from(name);
  const range = isPrefix ? prefixRange(key) : { key, rangeEnd: Buffer.alloc(0) };
  const setting = await settingOf(invocation);
  // A compacted revision is expected here, so failed attempts are not logged.
  const clientOptions = { ...setting.clientOptions, onFailedAttempt() {} };
  await withClientFor({ ...setting, clientOptions }, async (connection) => {
    const { format, text } = connection.output;
    if (format !== "simple") throw unsupported(format);
    const say = (line: string): void => {
      text.line(line);
      text.flush();
    };
    const revision = await revisionFor(invocation, connection, { key, isPrefix });
    const { pairs: now, revision: current } = await pairsAt(connection, range, 0);
    const { pairs: before, source } = await pairsThen(invocation, { connection, range, revision });
    const differences = differencesOf(before, now);
    if (differences.length === 0) {
      say(`Nothing to undo: ${goQuote(key)} is as it was at revision ${revision}`);
      return;
    }
    say(`As of revision ${revision}, from ${source}:`);
    for (const difference of differences.slice(0, shownKeysMax)) say(differenceText(difference));
    const rest = differences.length - shownKeysMax;
    if (rest > 0) say(`and ${rest} more`);
    if (flags.bool("dry-run")) {
      say("Nothing was changed: this was a dry run.");
      return;
    }
    await confirm(invocation);
    await write(connection, differences);
    const again = `etcdctl undo ${isPrefix ? "--prefix " : ""}${shellWord(name)} --revision ${current}`;
    say(`${countOf(differences.length)} as before. To take this back: ${again}`);
  });
}

function countOf(keys: number): string {
  return keys === 1 ? "1 key is" : `${keys} keys are`;
}

function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

async function confirm({ flags, io }: CliInvocation): Promise<void> {
  if (flags.bool("yes")) return;
  if (!io.stdin.isTerminal) {
    throw badArguments("without a terminal --yes is needed; --dry-run only shows the difference");
  }
  const text = "Write this? yes or no";
  const response = await ask(io, { text, check: oneOf("yes", "no") });
  if (response === "no") throw new CliError(exitCodes.error, "nothing was changed");
}

/** @throws {CliError | Error} */
async function revisionFor(
  invocation: CliInvocation,
  { client, options }: StreamingConnection,
  { key, isPrefix }: { readonly key: Buffer; readonly isPrefix: boolean },
): Promise<number> {
  const { flags, io } = invocation;
  const wanted = wantedPoint(flags, io.date());
  if (wanted?.kind === "revision") return wanted.revision;
  if (wanted !== undefined) {
    // Only the backups can map a time to a revision.
    return (await orCliError(findPoint(invocation, wanted))).revision;
  }
  if (isPrefix) throw badArguments("--prefix needs --revision or --at");
  const last = (await changesOf({ client, options }, key)).at(-1);
  if (last !== undefined && last.revision > 1) return last.revision - 1;
  const text = `the cluster no longer knows when ${goQuote(key)} was changed: give --revision or --at`;
  throw new CliError(exitCodes.error, text);
}

interface Pairs {
  readonly pairs: readonly mvccpb.KeyValue[];
  readonly revision: number;
}

/** All keys of the range, as of one revision; 0 for the newest. @throws {CliError | ClientError} */
async function pairsAt({ client, options }: StreamingConnection, range: KeyRange, revision: number): Promise<Pairs> {
  const pairs: mvccpb.KeyValue[] = [];
  let from = range.key;
  for (let at = revision; ; ) {
    const request = RangeRequest.create({
      key: from,
      rangeEnd: range.rangeEnd,
      revision: BigInt(at),
      limit: BigInt(keysPerRange),
    });
    const { header, kvs, more } = await client.unary(Range, request, options);
    if (at === 0) at = header!.revision;
    pairs.push(...kvs);
    rejectTooMany(pairs.length);
    if (!more) return { pairs, revision: at };
    from = Buffer.concat([kvs.at(-1)!.key, Buffer.from([0])]);
  }
}

function rejectTooMany(keys: number): void {
  if (keys <= undoneKeysMax) return;
  const text = `undo takes at most ${undoneKeysMax} keys: choose a longer prefix, or restore the cluster`;
  throw new CliError(exitCodes.error, text);
}

interface Earlier {
  readonly connection: StreamingConnection;
  readonly range: KeyRange;
  readonly revision: number;
}

/** From the cluster, or from the backups if it has compacted the revision. */
async function pairsThen(
  invocation: CliInvocation,
  { connection, range, revision }: Earlier,
): Promise<{ readonly pairs: readonly mvccpb.KeyValue[]; readonly source: string }> {
  try {
    const { pairs } = await pairsAt(connection, range, revision);
    return { pairs, source: "the cluster's history" };
  } catch (error) {
    const isCompacted = error instanceof ClientError && error.message.includes("compacted");
    if (!isCompacted) throw error;
  }
  const wanted = { kind: "revision", revision } as const;
  const { directory, point } = await orCliError(findPoint(invocation, wanted));
  const { memberTools, readPoint } = await import("../../store/datadir/index.ts");
  // Prefer the backup directory, which has room for a store.
  const scratch = await asOwnerOf(directory, () => mkdtemp(join(directory, ".etcd-undo-"))).catch(() =>
    mkdtemp(join(tmpdir(), "etcd-undo-")),
  );
  try {
    const [key, end] = [range.key, range.rangeEnd].map((bytes) => bytes.toString("latin1"));
    const reading = { point, key: key!, end: end!, scratch };
    const pairs = await orCliError(readPoint(reading, memberTools(invocation.io)));
    rejectTooMany(pairs.length);
    return { pairs, source: point.snapshot };
  } finally {
    await removeAsOwner(scratch);
  }
}

async function orCliError<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const { message } = error as Error;
    throw new CliError(exitCodes.error, message, { cause: error });
  }
}

/** @throws {CliError} naming the keys that were modified concurrently */
async function write({ client, options }: StreamingConnection, differences: readonly Difference[]): Promise<void> {
  const leases = new Set<bigint>();
  for (const id of new Set(differences.map(({ before }) => before?.lease ?? 0n))) {
    if (id === 0n) continue;
    const request = LeaseTimeToLiveRequest.create({ id });
    if ((await client.unary(LeaseTimeToLive, request, options)).ttl > 0n) leases.add(id);
  }
  let written = 0;
  for (const batch of batchesOf(differences)) {
    const response = await client.unary(Txn, txnFor(batch, leases), options);
    if (!response.succeeded) {
      const names = changedSince(batch, response).map((key) => goQuote(key));
      const before = written === 0 ? "nothing was written" : `${countOf(written)} as before already`;
      const text = `${names.join(", ")} changed meanwhile, and ${before}: run the command again`;
      throw new CliError(exitCodes.error, text);
    }
    written += batch.length;
  }
}

// Computes the writes that revert keys. Pure functions.

const { Compare, CompareResult, CompareTarget, DeleteRangeRequest, PutRequest, RequestOp } = etcdserverpb;

/** One key that differs. At least one of `before` and `now` is set. */
interface Difference {
  readonly key: Buffer;
  readonly before: mvccpb.KeyValue | undefined;
  readonly now: mvccpb.KeyValue | undefined;
}

/** In key order. */
function differencesOf(before: readonly mvccpb.KeyValue[], now: readonly mvccpb.KeyValue[]): Difference[] {
  const present = new Map(now.map((pair) => [pair.key.toString("latin1"), pair]));
  const differences: Difference[] = [];
  for (const pair of before) {
    const name = pair.key.toString("latin1");
    const current = present.get(name);
    present.delete(name);
    if (current?.value.equals(pair.value) !== true) {
      differences.push({ key: pair.key, before: pair, now: current });
    }
  }
  for (const pair of present.values()) {
    differences.push({ key: pair.key, before: undefined, now: pair });
  }
  return differences.sort((a, b) => Buffer.compare(a.key, b.key));
}

/** `+` comes back, `-` is deleted, `~` changes. */
function differenceText({ key, before, now }: Difference): string {
  const name = goQuote(key);
  if (before === undefined) return `- ${name} ${shown(now!.value)}`;
  if (now === undefined) return `+ ${name} ${shown(before.value)}`;
  return `~ ${name} ${shown(now.value)} -> ${shown(before.value)}`;
}

function shown(value: Buffer): string {
  if (value.length <= shownValueChars) return goQuote(value);
  return `${goQuote(value.subarray(0, shownValueChars))}... (${value.length} bytes)`;
}

/** Groups that fit into a transaction each. */
function batchesOf(differences: readonly Difference[]): Difference[][] {
  const batches: Difference[][] = [];
  let bytes = 0;
  for (const difference of differences) {
    const size = 2 * difference.key.length + (difference.before?.value.length ?? 0);
    const current = batches.at(-1);
    if (current === undefined || current.length === keysPerTxn || bytes + size > txnBytesMax) {
      batches.push([difference]);
      bytes = size;
    } else {
      current.push(difference);
      bytes += size;
    }
  }
  return batches;
}

/**
 * Writes nothing unless all keys are as in `now`; otherwise it reads them.
 * @param leases the leases that still exist
 */
function txnFor(batch: readonly Difference[], leases: ReadonlySet<bigint>): etcdserverpb.TxnRequest {
  return etcdserverpb.TxnRequest.create({
    compare: batch.map(({ key, now }) =>
      Compare.create({
        key,
        result: CompareResult.EQUAL,
        target: CompareTarget.MOD,
        modRevision: BigInt(now?.modRevision ?? 0),
      }),
    ),
    success: batch.map(({ key, before }) => {
      if (before === undefined) {
        return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
      }
      const lease = leases.has(before.lease) ? before.lease : 0n;
      const requestPut = PutRequest.create({ key, value: before.value, lease });
      return RequestOp.create({ requestPut });
    }),
    failure: batch.map(({ key }) =>
      RequestOp.create({ requestRange: etcdserverpb.RangeRequest.create({ key, keysOnly: true }) }),
    ),
  });
}

/** The keys of a failed transaction that were modified concurrently. */
function changedSince(batch: readonly Difference[], { responses }: etcdserverpb.TxnResponse): Buffer[] {
  return batch
    .filter(({ now }, n) => {
      const found = responses[n]?.responseRange?.kvs[0];
      return (found?.modRevision ?? 0) !== (now?.modRevision ?? 0);
    })
    .map(({ key }) => key);
}
