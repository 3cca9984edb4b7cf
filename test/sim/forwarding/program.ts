// What happens in a run, with fixed times. It does not depend on any response, so it is the same on every route.
import type { Random } from "../../../src/platform/base/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { between, chance, pick, pickSome } from "../world/dice.ts";

const { NOPUT, NODELETE } = etcdserverpb.FilterType;

/** Each feature, with the per mille of runs that have it. */
const featureChances = {
  "upstream 3.4": 350,
  /** It lasts beyond a proxy's periodic work for a stream. */
  "long run": 150,
  /** Nobody writes in the second half. */
  idle: 300,
  "large values": 250,
  /** A client replays more than the buffers on its way can hold. */
  flood: 60,
  "slow readers": 300,
  /** Two clients have the same watch of large values, and one of them is slow. */
  "slow twin": 40,
  "own watches": 600,
  "old starts": 600,
  "future starts": 300,
  cancellations: 500,
  progress: 500,
  compactions: 400,
  users: 400,
  /** Connections that begin with Status, which the reverse proxy spreads over the members. */
  tools: 300,
  /** A client mixes linearizable and serializable reads. */
  reads: 300,
  "few streams": 200,
  renewals: 150,
  observers: 150,
  /** The member with the most watches reports no leader for a moment, so that calls leave it but streams do not. */
  "brief outage": 200,
  crash: 400,
  revert: 150,
} as const;
type Feature = keyof typeof featureChances;

/** The token of "expiring" becomes invalid. "partial" may read only common keys, and "stranger" nothing. */
export type User = "reader" | "expiring" | "partial" | "stranger";
export type WatchKind = Partial<etcdserverpb.WatchCreateRequest> & { readonly key: Buffer };

export type Request =
  /** A number is added to the cluster's revision. "after a put" first writes a key, and then watches from now. */
  | { kind: "create"; watch: WatchKind; start: "now" | "after a put" | "oldest" | "compacted" | number }
  /** It refers to the nth creation of its client. */
  | { kind: "cancel"; nth: number }
  | { kind: "progress"; isAfterPut?: boolean };

export interface ClientProgram {
  readonly name: string;
  readonly user: User;
  readonly isTool: boolean;
  /** It reads one window at this interval; 0 if it reads at once. */
  readonly readIntervalMs: number;
  readonly requests: readonly (Request & { readonly atMs: number })[];
  readonly closeMs: number;
}

export interface Program {
  readonly features: ReadonlySet<Feature>;
  readonly durationMs: number;
  /** Each is one revision. A size of 0 deletes the keys. */
  readonly writes: readonly { readonly atMs: number; readonly keys: readonly string[]; readonly bytes: number }[];
  readonly compactionsMs: readonly number[];
  readonly expiryMs: number;
  readonly crashMs: number;
  readonly clients: readonly ClientProgram[];
}

const prefix = (name: string) => ({ key: Buffer.from(`${name}/`), rangeEnd: Buffer.from(`${name}0`) });

/** Keys with these prefixes get values that take seconds on a link. */
export const isHeavy = ({ key }: WatchKind): boolean => /^(large|flood)\//.test(key.toString());
export const isOwn = ({ key }: WatchKind): boolean => key.includes("own/");

/** There are few kinds, so that identical watches are frequent. Others differ from one of them in a single option. */
function drawKinds(random: Random, features: ReadonlySet<Feature>): WatchKind[] {
  const drawOptions = () => ({
    prevKv: chance(random, 500),
    fragment: chance(random, 200),
    progressNotify: chance(random, 300),
    filters: pick(random, [[], [], [NOPUT], [NODELETE]]),
  });
  const ranges = [prefix("common"), { key: Buffer.from("common/1") }, { key: Buffer.from("quiet") }];
  if (features.has("large values")) ranges.push(prefix("large"));
  return pickSome(random, ranges, 1 + random.below(3)).flatMap((range) => {
    const kind = { ...range, ...drawOptions() };
    const [name, value] = pick(random, Object.entries(drawOptions()));
    return [kind, kind, kind, { ...kind, [name]: value }];
  });
}

function drawClient(
  random: Random,
  name: string,
  context: Pick<Program, "features" | "durationMs">,
  kinds: WatchKind[],
) {
  const { features, durationMs } = context;
  const uses = (feature: Feature, perMille: number): boolean => features.has(feature) && chance(random, perMille);
  const drawStart = () => {
    if (uses("future starts", 300)) return pick(random, [2, 5, 1e6]);
    if (uses("old starts", 500)) return pick(random, ["oldest", "oldest", "compacted", -3, -1, 0] as const);
    return pick(random, ["now", "now", "after a put", 1] as const);
  };
  const requests: (Request & { atMs: number })[] = [];
  let atMs = between(random, [0, chance(random, 500) ? 300 : 0.8 * durationMs]);
  let created = 0;
  for (let left = 1 + random.below(pick(random, [1, 3, 12])); left > 0; left--) {
    if (created > 0 && uses("cancellations", 250)) requests.push({ atMs, kind: "cancel", nth: random.below(created) });
    else if (created > 0 && uses("progress", 300))
      requests.push({ atMs, kind: "progress", isAfterPut: chance(random, 300) });
    else {
      const own = prefix(`${uses("large values", 400) ? "large/" : ""}own/${name}/${created++}`);
      const watch = uses("own watches", 300) ? { ...pick(random, kinds), ...own } : pick(random, kinds);
      requests.push({ atMs, kind: "create", watch, start: drawStart() });
    }
    atMs += between(random, [0, pick(random, [3, 300, durationMs / 4])]);
  }
  if (uses("progress", 300)) requests.push({ atMs: Math.max(atMs, 0.6 * durationMs), kind: "progress" });
  // A proxy refreshes the positions of a stream 30 s after its start.
  if (uses("long run", 500)) {
    const lateMs = requests[0]!.atMs + 30_000 - between(random, [0, 600]);
    const watch = (requests[0] as Request & { kind: "create" }).watch;
    requests.splice(1, Infinity, { atMs: lateMs, kind: "create", watch, start: "oldest" });
    for (let n = 1; n <= 6; n++) requests.push({ atMs: lateMs + 100 * n, kind: "progress" });
  }
  return {
    name,
    user: features.has("users") ? pick(random, ["reader", "expiring", "expiring", "partial", "stranger"]) : "reader",
    isTool: uses("tools", 700),
    readIntervalMs: uses("slow readers", 300) ? pick(random, [50, 500]) : 0,
    requests: requests.filter((request) => request.atMs < durationMs),
    closeMs: chance(random, 300) ? Math.min(durationMs, requests.at(-1)!.atMs + between(random, [0, 2_000])) : Infinity,
  } satisfies ClientProgram;
}

function drawFlooded(random: Random): ClientProgram {
  const second: Request = chance(random, 500)
    ? { kind: "cancel", nth: 0 }
    : { kind: "create", watch: prefix("common"), start: "now" };
  const requests = [
    { atMs: 100, kind: "create", watch: prefix("flood"), start: "oldest" } as const,
    { atMs: 1_500, ...second },
  ];
  return { name: "flooded", user: "reader", isTool: false, readIntervalMs: 100, requests, closeMs: Infinity };
}

export function drawProgram(random: Random): Program {
  const features = new Set((Object.keys(featureChances) as Feature[]).filter((f) => chance(random, featureChances[f])));
  const durationMs = features.has("long run") ? 36_000 : 6_000;
  const kinds = drawKinds(random, features);
  const count = 2 + random.below(7);
  const clients: ClientProgram[] = Array.from({ length: count }, (_, n) =>
    drawClient(random, `client${n}`, { features, durationMs }, kinds),
  );
  const creations = clients.flatMap(({ requests }) => requests).filter((request) => request.kind === "create");
  const drawTimes = (length: number) => Array.from({ length }, () => between(random, [0, durationMs]));
  const small = [
    "common/1",
    "common/2",
    "unwatched",
    ...creations
      .map(({ watch }) => watch)
      .filter(isOwn)
      .map(({ key }) => `${key}`),
  ];
  const large = ["large/1", ...small.filter((key) => key.startsWith("large/"))];
  // Events must also arrive in the few milliseconds in which a proxy merges a new watch with others.
  const aimed = creations.flatMap(({ atMs }) =>
    Array.from({ length: pick(random, [0, 0, 4]) }, () => atMs + between(random, [0, 12])),
  );
  // A request is often under way when the member fails, or while its successor creates the watches.
  const aimedAt = clients.flatMap(({ requests }) => requests).map(({ atMs }) => atMs + between(random, [-8, 4]));
  const anyMs = between(random, [0, durationMs + 2_000]);
  const crashMs = features.has("crash") ? pick(random, [anyMs, pick(random, [anyMs, ...aimedAt])]) : Infinity;
  // The next member may not have applied these yet.
  if (crashMs < durationMs && chance(random, 500)) aimed.push(crashMs - 12, crashMs - 6);
  const writes = [...drawTimes(pick(random, [5, 40])), ...aimed].map((atMs) => ({
    atMs,
    keys: [...new Set([pick(random, small.slice(0, 3)), ...pickSome(random, small, random.below(2))])],
    bytes: pick(random, [0, 1, 1]),
  }));
  for (const atMs of drawTimes(features.has("large values") ? 2 : 0)) {
    const key = pick(random, large);
    writes.push({ atMs, keys: [1, 2, 3, 4].map((n) => `${key}${n}`), bytes: pick(random, [100_000, 500_000]) });
  }
  if (features.has("flood")) {
    clients.push(drawFlooded(random));
    for (let n = 0; n < 150; n++) writes.push({ atMs: 0, keys: ["flood/"], bytes: 50_000 });
  }
  if (features.has("slow twin")) {
    for (const readIntervalMs of [0, 500]) {
      const requests = [{ atMs: 100, kind: "create", watch: prefix("large"), start: "now" } as const];
      const name = `twin${readIntervalMs}`;
      clients.push({ name, user: "reader", isTool: false, readIntervalMs, requests, closeMs: Infinity });
    }
    for (const atMs of drawTimes(8)) writes.push({ atMs, keys: ["large/1"], bytes: 400_000 });
  }
  const compactionsMs = drawTimes(features.has("compactions") ? 2 : 0);
  // A compaction may come while a stream leaves a shared feed.
  if (compactionsMs.length > 0 && aimedAt.length > 0)
    compactionsMs.push(pick(random, aimedAt) + between(random, [8, 60]));
  // A large response may follow a compaction at once.
  for (const { atMs, bytes } of writes) if (bytes === 500_000 && compactionsMs.length > 0) compactionsMs.push(atMs - 1);
  return {
    ...{ features, durationMs, clients, compactionsMs, crashMs },
    writes: writes.filter(({ atMs }) => !features.has("idle") || atMs < durationMs / 2),
    expiryMs: between(random, [0.3 * Math.min(crashMs, durationMs), Math.min(crashMs, durationMs)]),
  };
}
