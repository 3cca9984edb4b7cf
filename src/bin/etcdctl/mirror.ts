import { setTimeout as pause } from "node:timers/promises";
import { withAuthenticated } from "../../admin/connection.ts";
import type { Client } from "../../client/core/index.ts";
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  formatUpstreamError,
  LightClient,
  prefixRange,
  tlsOfFlags,
  type UnaryCaller,
} from "../../client/light/index.ts";
import { isOutage } from "../../client/policy/index.ts";
import {
  badArguments,
  type CliInvocation,
  type CliIo,
  exitCodes,
  interruption,
  ProgressLine,
  QuietExit,
  readCredentials,
} from "../../platform/cli/index.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { withClient } from "./connection.ts";

const { Range, Txn } = services["etcdserverpb.KV"];
const { RangeRequest, DeleteRangeRequest, PutRequest, RequestOp } = etcdserverpb;

const zeroByte = Buffer.of(0);

export async function makeMirror(invocation: CliInvocation): Promise<void> {
  const { io, args, flags } = invocation;
  const [endpoint, ...others] = args;
  if (endpoint === undefined || others.length > 0) {
    throw badArguments("make-mirror takes one destination argument");
  }
  const mapping = parseKeyMapping(invocation);
  const operationsMax = flags.number("max-txn-ops");
  if (operationsMax === 0) throw badArguments("--max-txn-ops must be at least 1");
  const firstRevision = Math.max(0, flags.number("rev"));
  await withClient(invocation, async ({ client, options, clientOptions }) => {
    const toDestination = await destinationOptions(invocation, endpoint, clientOptions);
    const setting = { clientOptions: toDestination, options };
    await withAuthenticated(
      setting,
      () => new LightClient(toDestination),
      async (caller) => {
        const destination = { caller, options, io, signal: interruption(io) };
        const limits = { operationsMax, bytesMax: batchBytesMax };
        const mirror = { client, options, destination, mapping, limits, firstRevision };
        await mirrorUntilStopped(mirror, io);
      },
    );
  });
}

interface Mirror {
  readonly client: Client;
  readonly options: CallOptions;
  readonly destination: Destination;
  readonly mapping: KeyMapping;
  readonly limits: BatchLimits;
  /** The first revision to mirror. With 0 or 1, the current state is copied first, and later changes follow. */
  readonly firstRevision: number;
}

/** Runs until it is interrupted; always ends with an exit code and, if possible, with the revision to continue from. */
async function mirrorUntilStopped(mirror: Mirror, io: CliIo): Promise<void> {
  const progress = new ProgressLine(io);
  let keys = 0;
  /** The destination has everything up to this revision. */
  let doneRevision = mirror.firstRevision > 1 ? mirror.firstRevision - 1 : 0;
  const count = (more: number): void => {
    keys += more;
    progress.show(() => `${keys} keys, up to revision ${doneRevision}`);
  };
  const report = setInterval(() => io.stdout.write(`${keys}\n`), reportMs);
  try {
    if (doneRevision === 0) doneRevision = await copyExistingKeys(mirror, count);
    for await (const { events } of changes(mirror, doneRevision + 1)) {
      for (const group of byRevision(events)) {
        const writes = group.map((event) => toWriteOp(event, mirror.mapping));
        await writeBatches(mirror, writes);
        doneRevision = group[0]?.kv?.modRevision ?? doneRevision;
        count(group.length);
      }
    }
  } catch (error) {
    if (!mirror.destination.signal.aborted) throw error;
  } finally {
    clearInterval(report);
    progress.clear();
    if (doneRevision > 0) {
      io.stderr.write(`mirrored up to revision ${doneRevision}; resume with --rev ${doneRevision + 1}\n`);
    }
  }
  throw new QuietExit(exitCodes.interrupted);
}

/** Copies the existing keys at one revision, which is returned. @throws {ClientError} */
async function copyExistingKeys(mirror: Mirror, count: (keys: number) => void): Promise<number> {
  const { client, mapping, options } = mirror;
  const { key: first, rangeEnd } = prefixRange(mapping.prefix);
  let revision = 0;
  for (let key: Buffer | undefined = first; key !== undefined;) {
    const request = RangeRequest.create({ key, rangeEnd, limit: BigInt(pageKeysMax), revision: BigInt(revision) });
    const response: etcdserverpb.RangeResponse = await client.unary(Range, request, {
      // Once the source has responded, the mirror is running, and waits for it like its watch does.
      ...(revision === 0 ? options : { outlastsOutages: true }),
      signal: mirror.destination.signal,
    });
    if (revision === 0) revision = response.header?.revision ?? 0;
    await writeBatches(
      mirror,
      response.kvs.map((pair) => toPutOp(pair, mapping)),
    );
    count(response.kvs.length);
    const last = response.kvs.at(-1);
    key = response.more && last !== undefined ? Buffer.concat([last.key, zeroByte]) : undefined;
  }
  return revision;
}

function changes({ client, mapping, destination }: Mirror, startRevision: number) {
  const { signal } = destination;
  return client.watch({
    ...prefixRange(mapping.prefix),
    startRevision,
    fragment: true,
    leavesLeaderless: true,
    signal,
  });
}

async function writeBatches(
  { destination, limits }: Mirror,
  operations: readonly etcdserverpb.RequestOp[],
): Promise<void> {
  for (const batch of splitIntoBatches(operations, limits)) await writeAtDestination(destination, batch);
}

function parseKeyMapping({ flags }: CliInvocation): KeyMapping {
  const prefix = Buffer.from(flags.text("prefix"));
  const isStripped = flags.bool("no-dest-prefix");
  const other = Buffer.from(flags.text("dest-prefix"));
  if (isStripped && other.length > 0) {
    throw badArguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
  }
  return { prefix, destinationPrefix: isStripped || other.length > 0 ? other : prefix };
}

/** A client for the destination, with the `--dest-…` flags; all other settings are those of the source. */
async function destinationOptions(
  { io, flags }: CliInvocation,
  endpoint: string,
  source: ClientOptions,
): Promise<ClientOptions> {
  const { tls: _tls, credentials: _credentials, ...others } = source;
  const tlsFlags = {
    caFile: flags.text("dest-cacert"),
    certFile: flags.text("dest-cert"),
    keyFile: flags.text("dest-key"),
    insecureTransport: flags.bool("dest-insecure-transport"),
  };
  const tls = tlsOfFlags(tlsFlags, [endpoint]);
  const credentials = await readCredentials(io, {
    user: flags.text("dest-user"),
    password: flags.text("dest-password"),
    prompt: "Destination Password: ",
  });
  return {
    ...others,
    endpoints: [endpoint],
    probesMembers: true,
    ...(tls === undefined ? {} : { tls }),
    ...(credentials === undefined ? {} : { credentials }),
  };
}

export interface Destination {
  readonly caller: UnaryCaller;
  readonly options: CallOptions;
  readonly io: CliIo;
  readonly signal: AbortSignal;
  /** How long to wait after a write with an unknown outcome. @default `unknownOutcomePauseMs` */
  readonly pauseMs?: number;
}

/**
 * Writes atomically, and retries until it succeeds: the write is idempotent. After an interruption, the write in flight
 * may finish, so that the destination's progress is known.
 * @throws {ClientError} if it is rejected
 */
export async function writeAtDestination(
  { caller, options, io, signal, pauseMs = unknownOutcomePauseMs }: Destination,
  operations: readonly etcdserverpb.RequestOp[],
): Promise<void> {
  signal.throwIfAborted();
  const request = etcdserverpb.TxnRequest.create({ success: [...operations] });
  for (;;) {
    const late = lateAbort(signal);
    try {
      await caller.unary(Txn, request, { ...options, signal: late.signal });
      return;
    } catch (error) {
      if (!(error instanceof ClientError) || !isOutage(error)) throw error;
      const reason = formatUpstreamError(error);
      io.stderr.write(`destination: ${reason}; retrying\n`);
      await pause(pauseMs, undefined, { signal });
    } finally {
      late.end();
    }
  }
}

/** Aborts `lastWriteMs` after the other signal. */
function lateAbort(signal: AbortSignal): { readonly signal: AbortSignal; end(): void } {
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const onAbort = (): void => {
    timer = setTimeout(() => late.abort(signal.reason), lastWriteMs);
  };
  signal.addEventListener("abort", onAbort);
  const end = (): void => {
    signal.removeEventListener("abort", onAbort);
    clearTimeout(timer);
  };
  return { signal: late.signal, end };
}

// Converts key-values and events of the source to writes at the destination. Pure functions.

interface KeyMapping {
  /** Prefix of the mirrored keys. */
  readonly prefix: Buffer;
  /** Its replacement at the destination. */
  readonly destinationPrefix: Buffer;
}

interface BatchLimits {
  readonly operationsMax: number;
  readonly bytesMax: number;
}

type Operation = etcdserverpb.RequestOp;

export function toPutOp({ key, value }: mvccpb.KeyValue, mapping: KeyMapping): Operation {
  const requestPut = PutRequest.create({ key: mapped(key, mapping), value });
  return RequestOp.create({ requestPut });
}

export function toWriteOp({ type, kv }: mvccpb.Event, mapping: KeyMapping): Operation {
  const pair = kv ?? mvccpb.KeyValue.create();
  if (type === mvccpb.EventType.PUT) return toPutOp(pair, mapping);
  const requestDeleteRange = DeleteRangeRequest.create({ key: mapped(pair.key, mapping) });
  return RequestOp.create({ requestDeleteRange });
}

function mapped(key: Buffer, { prefix, destinationPrefix }: KeyMapping): Buffer {
  return Buffer.concat([destinationPrefix, key.subarray(prefix.length)]);
}

/** Splits the operations, in order, into batches within the limits. An oversized operation gets its own batch. */
export function* splitIntoBatches(
  operations: Iterable<Operation>,
  { operationsMax, bytesMax }: BatchLimits,
): Generator<readonly Operation[]> {
  let batch: Operation[] = [];
  let bytes = 0;
  for (const operation of operations) {
    const size = countBytes(operation);
    if (batch.length > 0 && (batch.length >= operationsMax || bytes + size > bytesMax)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(operation);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function countBytes({ requestPut, requestDeleteRange }: Operation): number {
  const key = requestPut?.key ?? requestDeleteRange?.key;
  return (key?.length ?? 0) + (requestPut?.value.length ?? 0);
}

/**
 * Events of one revision stay together: a transaction cannot write a key twice, and readers must not see half a
 * revision.
 */
export function byRevision(events: readonly mvccpb.Event[]): (readonly mvccpb.Event[])[] {
  const groups = new Map<number, mvccpb.Event[]>();
  for (const event of events) {
    const revision = event.kv?.modRevision ?? 0;
    const group = groups.get(revision);
    if (group === undefined) groups.set(revision, [event]);
    else group.push(event);
  }
  return [...groups.values()];
}

/** Key-values per response while reading the current state: at most this many values of 1.5 MB are in memory. */
const pageKeysMax = 100;

/** Size of one transaction at the destination: servers accept requests of 1.5 MiB by default. */
const batchBytesMax = 1024 * 1024;

/** How often the number of mirrored keys is printed (etcd: make_mirror_command.go). */
const reportMs = 30_000;

/** How long an interrupted mirror waits for the response to its last write. */
const lastWriteMs = 2_000;

/**
 * The pause after a write with an unknown outcome. A server times out requests after 7 s by default (etcd: ReqTimeout),
 * so this pause keeps a delayed write from being applied after the writes that follow it.
 */
const unknownOutcomePauseMs = 10_000;
