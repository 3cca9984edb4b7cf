import { setTimeout as pause } from "node:timers/promises";
import { readMetrics } from "../../admin/server-metrics.ts";
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  formatUpstreamError,
  LightClient,
  prefixRange,
  type UnaryCaller,
} from "../../client/light/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import {
  badArguments,
  badInput,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  type FlagValues,
  goQuoteText,
  interruption,
  ProgressLine,
  QuietExit,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { asCliError, type CommandConfig, loadCommandConfig } from "./connection.ts";

export async function checkPerformance(invocation: CliInvocation): Promise<void> {
  const load = perfLoads[parseLoadName(invocation.flags)];
  const setting = await loadCommandConfig(invocation);
  try {
    await checkPerf(invocation, setting, { load, seconds: perfSeconds });
  } catch (error) {
    throw asCliError(error);
  }
}

/** This is exported so that tests can run the check for less than the usual minute. */
export async function checkPerf(
  { io, flags }: CliInvocation,
  { clientOptions, options }: CommandConfig,
  { load, seconds }: { readonly load: PerfLoad; readonly seconds: number },
): Promise<void> {
  const prefix = flags.text("prefix");
  if (prefix === "") throw badArguments("--prefix must not be empty");
  const summary = await withCallers(clientOptions, load.clients, async (callers) => {
    const [first] = callers;
    const hint = `'etcdctl del --prefix ${prefix}'`;
    await requireNoKeys(first!, prefix, { options, hint });
    const progress = new ProgressLine(io);
    const begunMs = io.nowMs();
    const measured = await writeLoad({
      callers,
      prefix,
      keyBytes: perfKeyBytes,
      valueBytes: perfValueBytes,
      writesPerSecond: load.writesPerSecond,
      until: { seconds },
      signal: interruption(io),
      nowMs: io.nowMs,
      onWrite: (writes) =>
        progress.show(() => {
          const passed = Math.floor((io.nowMs() - begunMs) / 1_000);
          return `${passed} of ${seconds} seconds, ${writes} writes`;
        }),
    });
    progress.clear();
    await cleanUp(first!, prefix, { io, isCompacted: flags.bool("auto-compact") });
    return measured;
  });
  if (flags.bool("auto-defrag")) await defragmentEach(clientOptions, io);
  if (!printVerdict(summary, load, io)) throw new QuietExit(exitCodes.error);
}

/** Throughput must exceed this fraction of the target rate. */
const throughputShareMin = 0.9;
const slowestSecondsMax = 0.5;
const deviationSecondsMax = 0.1;

/** @returns whether the servers passed */
function printVerdict(summary: Summary, load: PerfLoad, io: CliIo): boolean {
  let hasPassed = !printErrors(summary.errors, io);
  const report = (isGood: boolean, messages: { good: string; bad: string }): void => {
    io.stdout.write(`${isGood ? messages.good : messages.bad}\n`);
    hasPassed &&= isGood;
  };
  const { requestsPerSecond, slowestSeconds, standardDeviationSeconds } = summary;
  const rate = Math.floor(requestsPerSecond) + 1;
  report(requestsPerSecond / load.writesPerSecond > throughputShareMin, {
    good: `PASS: Throughput is ${rate} writes/s`,
    bad: `FAIL: Throughput too low: ${rate} writes/s`,
  });
  const slowest = slowestSeconds.toFixed(6);
  report(slowestSeconds <= slowestSecondsMax, {
    good: `PASS: Slowest request took ${slowest}s`,
    bad: `Slowest request took too long: ${slowest}s`,
  });
  const deviation = standardDeviationSeconds.toFixed(6);
  report(standardDeviationSeconds <= deviationSecondsMax, {
    good: `PASS: Stddev is ${deviation}s`,
    bad: `Stddev too high: ${deviation}s`,
  });
  io.stdout.write(hasPassed ? "PASS\n" : "FAIL\n");
  return hasPassed;
}

const metricsTimeoutMs = 10_000;

export async function checkDataScale(invocation: CliInvocation): Promise<void> {
  const load = datascaleLoads[parseLoadName(invocation.flags)];
  const setting = await loadCommandConfig(invocation);
  try {
    await checkDatascale(invocation, setting, load);
  } catch (error) {
    throw asCliError(error);
  }
}

/** This is exported so that tests can run the check with a smaller load. */
export async function checkDatascale(
  { io, flags }: CliInvocation,
  { clientOptions, options }: CommandConfig,
  load: DatascaleLoad,
): Promise<void> {
  const prefix = flags.text("prefix");
  if (prefix === "") throw badArguments("--prefix must not be empty");
  const { clients, keys } = load;
  const memory = (when: string) => residentBytes(clientOptions, io, when);
  const { summary, usedBytes } = await withCallers(clientOptions, clients, async (callers) => {
    const [first] = callers;
    const hint = `etcdctl del --prefix ${prefix}`;
    await requireNoKeys(first!, prefix, { options, hint });
    const before = await memory("before");
    const pairBytes = datascaleKeyBytes + datascaleValueBytes;
    io.stdout.write(
      `Start data scale check for work load [${keys} key-value pairs, ${pairBytes} bytes per key-value, ${clients} concurrent clients].\n`,
    );
    const signal = interruption(io);
    const progress = new ProgressLine(io);
    const measured = await writeLoad({
      callers,
      prefix,
      keyBytes: datascaleKeyBytes,
      valueBytes: datascaleValueBytes,
      until: { writes: keys },
      signal,
      nowMs: io.nowMs,
      onWrite: (writes) => progress.show(() => `${writes} of ${keys} keys`),
    });
    progress.clear();
    const after = await memory("after");
    const revision = await deleteKeys(first!, prefix);
    if (flags.bool("auto-compact")) await compactTo(first!, revision, io);
    if (signal.aborted) throw new QuietExit(exitCodes.interrupted);
    return { summary: measured, usedBytes: after - before };
  });
  if (flags.bool("auto-defrag")) await defragmentEach(clientOptions, io);
  if (printErrors(summary.errors, io)) throw new QuietExit(exitCodes.error);
  const megabytes = (usedBytes / 1_024 / 1_024).toFixed(2);
  io.stdout.write(`PASS: Approximate system memory used : ${megabytes} MB.\n`);
}

const residentMemory = "process_resident_memory_bytes";

/**
 * Returns the resident memory of the server at the first endpoint.
 * @throws {QuietExit} if the server does not report it
 */
async function residentBytes(clientOptions: ClientOptions, { stdout }: CliIo, when: string): Promise<number> {
  const endpoints = clientOptions.endpoints.slice(0, 1);
  let reason = `could not find: ${residentMemory}`;
  try {
    const metrics = await readMetrics({ ...clientOptions, endpoints }, metricsTimeoutMs);
    const bytes = metrics.get(residentMemory);
    if (bytes !== undefined && bytes > 0) return bytes;
  } catch (error) {
    reason = `fetch error: ${errorMessage(error)}`;
  }
  stdout.write(`${reason}\nFAIL: Could not read ${residentMemory} ${when} the put operations.\n`);
  throw new QuietExit(exitCodes.error);
}

// The load of each check (etcd: etcdctl/ctlv3/command/check.go).

type LoadName = "s" | "m" | "l" | "xl";

const names = new Map<string, LoadName>([
  ["s", "s"],
  ["small", "s"],
  ["m", "m"],
  ["medium", "m"],
  ["l", "l"],
  ["large", "l"],
  ["xl", "xl"],
  ["xLarge", "xl"],
]);

interface PerfLoad {
  readonly clients: number;
  readonly writesPerSecond: number;
}

const perfLoads: Readonly<Record<LoadName, PerfLoad>> = {
  s: { clients: 50, writesPerSecond: 150 },
  m: { clients: 200, writesPerSecond: 1_000 },
  l: { clients: 500, writesPerSecond: 8_000 },
  xl: { clients: 1_000, writesPerSecond: 15_000 },
};
const perfSeconds = 60;
const perfKeyBytes = 256;
const perfValueBytes = 1_024;

interface DatascaleLoad {
  readonly clients: number;
  readonly keys: number;
}

const datascaleLoads: Readonly<Record<LoadName, DatascaleLoad>> = {
  s: { clients: 50, keys: 10_000 },
  m: { clients: 200, keys: 100_000 },
  l: { clients: 500, keys: 1_000_000 },
  xl: { clients: 1_000, keys: 3_000_000 },
};
const datascaleKeyBytes = 512;
const datascaleValueBytes = 512;

/** @throws {CliError} */
function parseLoadName(flags: FlagValues): LoadName {
  const text = flags.text("load");
  const name = names.get(text);
  if (name === undefined) throw new CliError(exitCodes.badFeature, `unknown load option ${text}`);
  return name;
}

const { Put, Compact, DeleteRange, Range } = services["etcdserverpb.KV"];
const { Defragment } = services["etcdserverpb.Maintenance"];

/** Timeout for each step of the cleanup. */
const cleanupTimeoutMs = 30_000;

export interface WriteLoad {
  readonly callers: readonly UnaryCaller[];
  readonly prefix: string;
  /** Length of each key after the prefix. */
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** The maximum number of writes that start per second. By default, the rate is not limited. */
  readonly writesPerSecond?: number;
  /** Duration, or number of writes. */
  readonly until: { readonly seconds: number } | { readonly writes: number };
  readonly signal: AbortSignal;
  nowMs(): number;
  /** Called after each write. */
  onWrite(writes: number): void;
}

/** Writes unused keys with all callers concurrently; each caller writes one after the other. */
export async function writeLoad(load: WriteLoad): Promise<Summary> {
  const { callers, nowMs, until, signal } = load;
  const latencies = new Latencies();
  const prefix = Buffer.from(load.prefix);
  const value = Buffer.alloc(load.valueBytes);
  const begunMs = nowMs();
  const endMs = "seconds" in until ? begunMs + until.seconds * 1_000 : Number.POSITIVE_INFINITY;
  const writesMax = "writes" in until ? until.writes : Number.POSITIVE_INFINITY;
  const intervalMs = load.writesPerSecond === undefined ? 0 : 1_000 / load.writesPerSecond;
  let nextMs = begunMs;
  let begun = 0;
  let ended = 0;
  const work = async (caller: UnaryCaller): Promise<void> => {
    while (begun < writesMax && !signal.aborted) {
      const slotMs = Math.max(nextMs, nowMs());
      if (slotMs >= endMs) return;
      nextMs = slotMs + intervalMs;
      begun += 1;
      const request = etcdserverpb.PutRequest.create({ key: newKey(prefix, load.keyBytes, begun), value });
      const waitMs = slotMs - nowMs();
      if (waitMs > 0) await pause(waitMs);
      const sentMs = nowMs();
      try {
        await caller.unary(Put, request);
        latencies.succeeded((nowMs() - sentMs) / 1_000);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        latencies.failed(formatUpstreamError(error));
      }
      ended += 1;
      load.onWrite(ended);
    }
  };
  await Promise.all(callers.map(work));
  return latencies.summary((nowMs() - begunMs) / 1_000);
}

/** Hashes the index to spread the keys over the whole range, like the random keys of upstream's check. */
function newKey(prefix: Buffer, keyBytes: number, index: number): Buffer {
  const key = Buffer.alloc(prefix.length + keyBytes);
  prefix.copy(key);
  key.writeUInt32BE(Math.imul(index, 0x9e3779b1) >>> 0, prefix.length);
  return key;
}

// Statistics about the requests of a check (etcd: pkg/report).

interface Summary {
  /** The rate of successful requests, averaged over the whole run. */
  readonly requestsPerSecond: number;
  readonly slowestSeconds: number;
  readonly standardDeviationSeconds: number;
  /** Number of occurrences of each error. */
  readonly errors: ReadonlyMap<string, number>;
}

class Latencies {
  readonly #seconds: number[] = [];
  readonly #errors = new Map<string, number>();

  succeeded(seconds: number): void {
    this.#seconds.push(seconds);
  }

  failed(text: string): void {
    this.#errors.set(text, (this.#errors.get(text) ?? 0) + 1);
  }

  summary(totalSeconds: number): Summary {
    const count = this.#seconds.length;
    const mean = this.#seconds.reduce((sum, one) => sum + one, 0) / count;
    const squares = this.#seconds.reduce((sum, one) => sum + (one - mean) ** 2, 0);
    return {
      requestsPerSecond: count / totalSeconds,
      slowestSeconds: this.#seconds.reduce((most, one) => Math.max(most, one), 0),
      standardDeviationSeconds: Math.sqrt(squares / count),
      errors: this.#errors,
    };
  }
}

// The setup and cleanup that both checks share.

/** Runs the work with this many clients, each with its own connection, and closes them. */
async function withCallers<T>(
  clientOptions: ClientOptions,
  count: number,
  work: (callers: readonly UnaryCaller[]) => Promise<T>,
): Promise<T> {
  const callers = Array.from({ length: count }, () => new LightClient(clientOptions));
  try {
    return await work(callers);
  } finally {
    for (const caller of callers) caller.close();
  }
}

/**
 * There must be no other keys under the prefix, as all are deleted at the end.
 * @throws {CliError}
 * @throws {ClientError}
 */
async function requireNoKeys(
  caller: UnaryCaller,
  prefix: string,
  { options, hint }: { options: CallOptions; hint: string },
): Promise<void> {
  const request = etcdserverpb.RangeRequest.create({ ...prefixRange(Buffer.from(prefix)), limit: 1n });
  const { kvs } = await caller.unary(Range, request, options);
  if (kvs.length === 0) return;
  const text = `prefix ${goQuoteText(prefix)} has keys. Delete with ${hint} first`;
  throw badInput(text);
}

/** @returns the revision of the deletion @throws {ClientError} */
async function deleteKeys(caller: UnaryCaller, prefix: string): Promise<number> {
  const request = etcdserverpb.DeleteRangeRequest.create(prefixRange(Buffer.from(prefix)));
  const response = await caller.unary(DeleteRange, request, { timeoutMs: cleanupTimeoutMs });
  return response.header?.revision ?? 0;
}

/** @throws {ClientError} */
async function compactTo(caller: UnaryCaller, revision: number, { stdout }: CliIo): Promise<void> {
  stdout.write(`Compacting with revision ${revision}\n`);
  const request = etcdserverpb.CompactionRequest.create({ revision: BigInt(revision), physical: true });
  await caller.unary(Compact, request, { timeoutMs: cleanupTimeoutMs });
  stdout.write(`Compacted with revision ${revision}\n`);
}

/** @throws {ClientError} */
async function defragmentEach(clientOptions: ClientOptions, io: CliIo): Promise<void> {
  for (const endpoint of clientOptions.endpoints) {
    io.stdout.write(`Defragmenting ${goQuoteText(endpoint)}\n`);
    await withCallers({ ...clientOptions, endpoints: [endpoint] }, 1, async ([caller]) => {
      const request = etcdserverpb.DefragmentRequest.create();
      await caller!.unary(Defragment, request, { timeoutMs: cleanupTimeoutMs });
    });
    io.stdout.write(`Defragmented ${goQuoteText(endpoint)}\n`);
  }
}

/** Prints lines about failed requests. @returns whether there were any */
function printErrors(errors: ReadonlyMap<string, number>, { stdout }: CliIo): boolean {
  if (errors.size === 0) return false;
  stdout.write("FAIL: too many errors\n");
  for (const [text, count] of errors) stdout.write(`FAIL: ERROR(${text}) -> ${count}\n`);
  return true;
}

/**
 * Deletes the keys of the check, and compacts them if requested. A failed deletion is only reported.
 * @throws {ClientError} if the compaction fails
 */
async function cleanUp(
  caller: UnaryCaller,
  prefix: string,
  { io, isCompacted }: { io: CliIo; isCompacted: boolean },
): Promise<void> {
  let revision: number;
  try {
    revision = await deleteKeys(caller, prefix);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const text = formatUpstreamError(error);
    io.stdout.write(`FAIL: Cleanup failed during key deletion: ERROR(${text})\n`);
    return;
  }
  if (isCompacted) await compactTo(caller, revision, io);
}
