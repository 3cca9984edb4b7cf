// Compares what the clients saw through a proxy, and what it cost the members, with the same program at a member.
// docs/reference/proxies.md lists the differences that are allowed here.
import { expiredText } from "./model-cluster.ts";
import { type ClientProgram, isHeavy, isOwn, type Program } from "./program.ts";
import { drainMs, type RouteRun } from "./route-run.ts";
import type { Transcript } from "./watch-client.ts";

/**
 * How much longer than at a member a response may take. Large responses of other clients fill the buffers of the link
 * for up to a second, and a request that follows a creation needs two round trips.
 */
const slackMs = 2_200;
/** For this long after a crash, anything may be late. */
const failoverMs = 3_000;
/** The windows of a client's stream that a proxy may buffer in addition. */
const bufferedWindows = 32;
/** How long the watches of a moved stream may need to catch up: a member's replay interval, and some round trips. */
const moveMs = 150;

interface Pair {
  readonly program: Program;
  readonly client: ClientProgram;
  readonly run: RouteRun;
  readonly seen: Transcript;
  readonly expected: Transcript;
  check(holds: boolean, rule: string, detail: string): void;
}

export function compareRuns(program: Program, direct: RouteRun, run: RouteRun): void {
  for (const client of program.clients) {
    const [seen, expected] = [run, direct].map(({ clients }) => clients.get(client)!.transcript) as [
      Transcript,
      Transcript,
    ];
    const check: Pair["check"] = (holds, rule, detail) => run.world.check(holds, rule, `${client.name}: ${detail}`);
    const pair = { program, client, run, seen, expected, check };
    for (const compare of [compareEnd, compareRejections, compareCompactions, compareWaits]) compare(pair);
  }
  if (findFirstFaultMs(program) === Infinity) compareCharges(program, direct, run);
}

const listWatches = ({ requests }: ClientProgram) =>
  requests.flatMap((one) => (one.kind === "create" ? one.watch : []));

/** Streams may also leave a member that has had no leader for a moment. */
function findFirstFaultMs({ features, crashMs }: Program): number {
  return features.has("brief outage") ? 0 : crashMs;
}

/** Whether a proxy may have had to create the client's watches again by this time. */
function mayHaveMoved({ program, client, run }: Pair, atMs: number): boolean {
  if (atMs >= findFirstFaultMs(program)) return true;
  // A stream of the gRPC proxy leaves a shared feed when it changes its watches, or is slow.
  return run.route === "grpc" && (listChangesMs(client).some((one) => one <= atMs) || client.readIntervalMs > 0);
}

/** When the client creates or cancels a watch after its first one. */
function listChangesMs({ requests }: ClientProgram): number[] {
  return requests.slice(1).flatMap(({ kind, atMs }) => (kind === "progress" ? [] : atMs));
}

/** Whether a notice at this time follows a compaction that came while the stream was leaving a shared feed. */
function isCompactedWhileMoving({ program, client, run }: Pair, atMs: number): boolean {
  // The responses that a move waits for share the link with those of heavy watches.
  const delayMs = program.clients.flatMap(listWatches).some(isHeavy) ? slackMs : 0;
  const changesMs = listChangesMs(client).filter((changeMs) => atMs <= changeMs + moveMs + delayMs);
  const isCompactedSince = (changeMs: number) => program.compactionsMs.some((one) => changeMs <= one && one <= atMs);
  return run.route === "grpc" && changesMs.some(isCompactedSince);
}

/** A watch that joins a lagging one lags too. This or an earlier compaction must have ended that one at the member. */
function mayHaveJoinedLateWatch({ client, run }: Pair, nth: number, compactRevision: number): boolean {
  const { key, fragment } = listWatches(client)[nth]!;
  if (run.route !== "grpc" || fragment) return false;
  return run.cluster.overtaken.some((one) => one.key.equals(key) && one.compactRevision <= compactRevision);
}

function compareEnd(pair: Pair): void {
  const { program, client, run, seen, check } = pair;
  if (seen.ended === undefined) return;
  const { atMs, isInsideResponse } = seen.ended;
  if (isInsideResponse && atMs >= findFirstFaultMs(program)) run.world.count("failover inside a response");
  else if (client.user === "expiring" && atMs >= program.expiryMs && mayHaveMoved(pair, atMs))
    run.world.count("moved watch rejected");
  else check(false, "a stream that survives at a member survives", `it ends at ${atMs.toFixed()}`);
}

function compareRejections({ program, seen, expected, check }: Pair): void {
  for (const [nth, reason] of seen.rejections.entries()) {
    const other = expected.rejections[nth] ?? reason;
    const waits = [seen, expected].flatMap((one) => one.waits.get(`creation ${nth}`) ?? []);
    const isAtExpiry =
      Math.min(...waits.map(({ dueMs }) => dueMs)) <= program.expiryMs &&
      Math.max(...waits.map(({ cameMs = Infinity }) => cameMs)) >= program.expiryMs;
    const isExcused = isAtExpiry && [reason, other].includes(expiredText);
    check(reason === other || isExcused, "a watch is rejected as at a member", `${nth}: "${reason}" and "${other}"`);
  }
}

function compareCompactions(pair: Pair): void {
  const { program, client, run, seen, check } = pair;
  for (const { nth, atMs, compactRevision } of seen.needlessCompactions) {
    // Progress gives a stream its positions before it leaves by choice, but not with 3.4, or while it is withheld.
    const lacksProgress = program.features.has("upstream 3.4") || client.readIntervalMs > 0 || hasFutureStart(program);
    const isExcused =
      atMs >= findFirstFaultMs(program) ||
      (lacksProgress && mayHaveMoved(pair, atMs)) ||
      isCompactedWhileMoving(pair, atMs) ||
      mayHaveJoinedLateWatch(pair, nth, compactRevision);
    if (isExcused)
      run.world.count(`quiet watch compacted after a ${atMs >= findFirstFaultMs(program) ? "failover" : "change"}`);
    check(isExcused, "a watch that has missed nothing is not compacted", `watch ${nth} at ${atMs.toFixed()}`);
  }
}

function hasFutureStart({ clients }: Program): boolean {
  return clients.some(({ requests }) => requests.some((one) => one.kind === "create" && Number(one.start) > 0));
}

function compareWaits({ program, client, seen, expected, check }: Pair): void {
  const endMs = Math.min(seen.ended?.atMs ?? Infinity, client.closeMs, program.durationMs + drainMs);
  // Bandwidth is limited per connection, so behind a proxy a heavy stream shares it with all large responses.
  const hasLarge = program.clients.flatMap(listWatches).some((watch) => isHeavy(watch) && watch.key.includes("large"));
  if (hasLarge && listWatches(client).some(isHeavy)) return;
  for (const [what, { dueMs, cameMs = endMs }] of seen.waits) {
    const other = expected.waits.get(what);
    // A member ignores a progress request while a watch lags or has not begun, which depends on milliseconds.
    const mayBeIgnored =
      what.startsWith("progress") && client.requests.some((one) => one.kind === "create" && Number(one.start) > 0);
    if (other?.cameMs === undefined || mayBeIgnored) continue;
    const isInFailover = cameMs >= program.crashMs && dueMs < program.crashMs + failoverMs;
    const allowedMs =
      other.cameMs - other.dueMs + slackMs + bufferedWindows * client.readIntervalMs + (isInFailover ? failoverMs : 0);
    const detail = `${what} was due at ${dueMs.toFixed()}, and took ${(cameMs - dueMs).toFixed()} ms`;
    check(
      cameMs - dueMs <= allowedMs,
      `${what.startsWith("write") ? "an event" : "a response"} comes as soon as at a member`,
      detail,
    );
  }
}

function compareCharges(program: Program, direct: RouteRun, run: RouteRun): void {
  // The gRPC proxy creates a common watch again for a stream that stops sharing it.
  const count = ({ charges }: RouteRun): number =>
    charges.creations.filter((watch) => run.route === "reverse" || isOwn({ key: Buffer.from(watch.key) })).length;
  // A client may close its stream before a request has arrived, so the programs give the limit.
  const requested = program.clients
    .flatMap(listWatches)
    .filter((watch) => run.route === "reverse" || isOwn(watch)).length;
  run.world.check(
    count(run) <= requested,
    "a member is charged once for a watch",
    `${count(run)} and ${count(direct)}`,
  );
  if (run.route !== "reverse" || program.clients.some(({ requests }) => requests.some(({ kind }) => kind !== "create")))
    return;
  const refreshes = program.clients.length * Math.floor((program.durationMs + drainMs) / 30_000);
  run.world.check(
    run.charges.progress <= refreshes,
    "creating a watch costs no progress request",
    `${run.charges.progress}`,
  );
}
