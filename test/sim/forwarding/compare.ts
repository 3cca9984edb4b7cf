// Compares what the clients saw through a proxy, and what it cost the members, with the same program at a member.
import { expiredText } from "./model-cluster.ts";
import { type ClientProgram, isHeavy, isOwn, type Program } from "./program.ts";
import type { RouteRun } from "./route-run.ts";
import type { Transcript } from "./watch-client.ts";

/**
 * How much longer than at a member a response may take. Large responses of other clients fill the buffers of the link
 * for up to a second, and a request that follows a creation needs two round trips.
 */
const slackMs = 2_200;
/** The windows of a client's stream that a proxy may buffer in addition. */
const bufferedWindows = 32;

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
  if (program.crashMs === Infinity) compareCharges(program, direct, run);
}

const listWatches = ({ requests }: ClientProgram) =>
  requests.flatMap((one) => (one.kind === "create" ? one.watch : []));

/** The causes are recorded for the whole run. This requires that one concerns this client, and came earlier. */
function wasResumed({ program, client, run }: Pair, atMs: number): boolean {
  return atMs >= program.crashMs || (run.route === "grpc" && client.readIntervalMs > 0);
}

function compareEnd(pair: Pair): void {
  const { program, client, run, seen, check } = pair;
  if (seen.ended === undefined) return;
  const { atMs, isInsideResponse } = seen.ended;
  const isExpired = client.user === "expiring" && atMs >= program.expiryMs;
  const isExcused =
    run.world.allows("A stream ends inside a response", isInsideResponse && atMs >= program.crashMs) ||
    run.world.allows("A resumed watch is rejected", isExpired && wasResumed(pair, atMs));
  check(isExcused, "a stream that survives at a member survives", `it ends at ${atMs.toFixed()}`);
}

function compareRejections({ program, run, seen, expected, check }: Pair): void {
  for (const [nth, reason] of seen.rejections.entries()) {
    const other = expected.rejections[nth] ?? reason;
    const waits = [seen, expected].flatMap((one) => one.waits.get(`creation ${nth}`) ?? []);
    const isAtExpiry =
      Math.min(...waits.map(({ dueMs }) => dueMs)) <= program.expiryMs &&
      Math.max(...waits.map(({ cameMs = Infinity }) => cameMs)) >= program.expiryMs;
    if (reason === other) continue;
    const isRace = isAtExpiry && [reason, other].includes(expiredText);
    const isExcused = run.world.allows("a token expires while a request is under way", isRace);
    check(isExcused, "a watch is rejected as at a member", `${nth}: "${reason}" and "${other}"`);
  }
}

function compareCompactions(pair: Pair): void {
  for (const { nth, atMs } of pair.seen.needlessCompactions) {
    const isExcused = pair.run.world.allows("A resumed watch is compacted", wasResumed(pair, atMs));
    pair.check(isExcused, "a watch that has missed nothing is not compacted", `watch ${nth} at ${atMs.toFixed()}`);
  }
}

function compareWaits({ client, run, seen, expected, check }: Pair): void {
  const endMs = Math.min(seen.ended?.atMs ?? Infinity, client.closeMs, run.endMs);
  const isOpen = endMs === run.endMs;
  const hasFutureStart = client.requests.some((one) => one.kind === "create" && Number(one.start) > 0);
  for (const [what, { dueMs, cameMs }] of seen.waits) {
    const other = expected.waits.get(what);
    const tookMs = (cameMs ?? endMs) - dueMs;
    if (other?.cameMs === undefined) continue;
    if (tookMs <= other.cameMs - other.dueMs + slackMs + bufferedWindows * client.readIntervalMs) continue;
    // Bandwidth is limited per connection. A heavy stream shares it with others, but still gets everything in the end.
    const isOnlyLate = listWatches(client).some(isHeavy) && (cameMs !== undefined || !isOpen);
    const isExcused =
      run.world.allows("a progress request is ignored", what.startsWith("progress") && hasFutureStart) ||
      run.world.allows("A response is late", isOnlyLate || what.endsWith("after the request"));
    const detail = `${what} was due at ${dueMs.toFixed()}, and took ${tookMs.toFixed()} ms`;
    check(isExcused, `${what.startsWith("write") ? "an event" : "a response"} comes as soon as at a member`, detail);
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
  // Behind large responses, the end of a member's outage is reported so late that the proxy may fail over.
  const mayFailOver = program.features.has("brief outage");
  run.world.check(
    count(run) <= requested || run.world.allows("A response is late", mayFailOver),
    "a member is charged once for a watch",
    `${count(run)} and ${count(direct)}`,
  );
  if (run.route !== "reverse" || program.clients.some(({ requests }) => requests.some(({ kind }) => kind !== "create")))
    return;
  const refreshes = program.clients.length * Math.floor(run.endMs / 30_000);
  run.world.check(
    run.charges.progress <= refreshes,
    "creating a watch costs no progress request",
    `${run.charges.progress}`,
  );
}
