// An application has two clients of one library. The busy one reads, writes and watches. The idle one only holds leases
// and waits: for an event, a lock and a new leader. It has no calls that would reveal a fault or refresh its token.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClientOptions } from "../../src/client/library/index.ts";
import { stallsOf } from "../support/cluster/stalls.ts";
import type {
  OperationRecord,
  Outcome,
  PutRequest,
  RangeRequest,
  WatchEventRecord,
  WatchRecord,
} from "../support/history/records.ts";
import type { Command, DrivenClient, Reply } from "./driver.ts";

const ttlSeconds = 10;
/** The applications with the same load write and watch the same few keys. */
const sharedKeys = 3;
/** Together, all applications nearly fill a link of 1 Mbit/s. */
const loads = {
  direct: { leasesHeld: 20, pauseMs: 250, valueBytes: 400 },
  proxied: { leasesHeld: 5, pauseMs: 500, valueBytes: 0 },
};
export type Load = keyof typeof loads;

/** The range of a prefix that ends with a slash. */
export function prefixRange(prefix: string): { key: string; end: string } {
  return { key: prefix, end: `${prefix.slice(0, -1)}0` };
}

export class Application {
  readonly name: string;
  readonly keys: Readonly<Record<"busy" | "quiet" | "leases" | "lock" | "election", string>>;
  readonly operations: OperationRecord[] = [];
  /** The keys of the leases that the library has reported as lost. */
  readonly lostLeases = new Set<string>();
  /** The errors that ended long-lived operations other than leases. */
  readonly ended = new Map<"busy watch" | "quiet watch" | "lock" | "observer", string>();
  readonly leaders: { value: string; seenMs: number }[] = [];
  lockedMs: number | undefined;
  /** Of the member that served the last put, if known. */
  memberId: string | undefined;
  readonly #load;
  readonly #busy: DrivenClient;
  readonly #idle: DrivenClient;
  readonly #events: Record<"busy" | "quiet", WatchEventRecord[]> = { busy: [], quiet: [] };

  /** The applications of one row share `prefix`. */
  constructor(createClient: () => DrivenClient, { name, prefix, load }: { name: string; prefix: string; load: Load }) {
    this.#load = loads[load];
    this.name = name;
    const own = `${prefix}${name}/`;
    this.keys = {
      busy: `${prefix}${load}/`,
      quiet: `${own}quiet/`,
      leases: `${own}leases/`,
      lock: `${own}lock`,
      election: `${own}election`,
    };
    this.#busy = createClient();
    this.#idle = createClient();
  }

  /** Connects, and starts to wait. The lock must have an owner, and the election a leader. */
  async start(options: ClientOptions): Promise<void> {
    const succeed = async (replies: readonly Promise<Reply>[]) => {
      for (const { error } of await Promise.all(replies)) assert.equal(error, undefined, `${this.name}: ${error}`);
    };
    await succeed([this.#busy, this.#idle].map((client) => client({ op: "connect", options })));
    void this.#idle({ op: "lock", key: this.keys.lock, ttlSeconds }, ({ error }) => {
      if (error === undefined) this.lockedMs = performance.now();
      else this.ended.set("lock", error);
    });
    await succeed([
      this.#watch(this.#busy, "busy"),
      this.#watch(this.#idle, "quiet"),
      this.#idle({ op: "observe", key: this.keys.election }, ({ error, value }) => {
        if (error === undefined) this.leaders.push({ value: value!, seenMs: performance.now() });
        else this.ended.set("observer", error);
      }),
    ]);
  }

  async holdLeases(): Promise<void> {
    for (let number = 0; number < this.#load.leasesHeld; number++) {
      const key = `${this.keys.leases}${number}`;
      const reply = await this.#idle(
        { op: "lease", key, ttlSeconds },
        ({ error }) => error && this.lostLeases.add(key),
      );
      assert.equal(reply.error, undefined, `${this.name}: ${reply.error}`);
    }
  }

  /** The writer and the reader each wait for their call, so a call that hangs is a stall. */
  async work(until: AbortSignal): Promise<void> {
    const repeat = async (create: (number: number) => PutRequest | RangeRequest) => {
      for (let number = 0; !until.aborted; number++) {
        await this.#call(create(number));
        await sleep(this.#load.pauseMs);
      }
    };
    const { busy } = this.keys;
    await Promise.all([
      repeat((number) => {
        const value = `${busy} ${this.name} ${number}`.padEnd(this.#load.valueBytes);
        return { kind: "put", key: `${busy}${number % sharedKeys}`, value, lease: 0n };
      }),
      repeat(() => ({ kind: "range", ...prefixRange(busy), revision: 0, serializable: false })),
    ]);
  }

  /** The long-lived operations that still wait, after the idle client was woken and a busy key got this revision. */
  listWaiting(revision: number): string[] {
    const doneMs = {
      ...this.#wokenMs,
      "busy watch": this.#events.busy.find((event) => event.revision >= revision)?.seenMs,
    };
    const names = Object.keys(doneMs) as (keyof typeof doneMs)[];
    return names.filter((name) => doneMs[name] === undefined && !this.ended.has(name));
  }

  /** By activity: the longest time without a success, or how long after `wakeMs` the idle client was woken. */
  measureStalls({ startMs, wakeMs, endMs }: Record<"startMs" | "wakeMs" | "endMs", number>): Record<string, number> {
    const longest = (times: number[]) => stallsOf([startMs, ...times.filter((ms) => ms < endMs), endMs], 0).longestMs;
    const served = (kind: string) =>
      this.operations
        .filter(({ request, outcome }) => request.kind === kind && outcome.kind === "ok")
        .map(({ returnedMs }) => returnedMs);
    return {
      writer: longest(served("put")),
      reader: longest(served("range")),
      "busy watch": longest(this.#events.busy.map(({ seenMs }) => seenMs)),
      ...Object.fromEntries(Object.entries(this.#wokenMs).map(([name, ms = wakeMs]) => [name, ms - wakeMs])),
    };
  }

  /** A watch must have all events of these revisions, unless it has reported its end. */
  listWatches({ startRevision, lastRevision }: Pick<WatchRecord, "startRevision" | "lastRevision">): WatchRecord[] {
    return (["busy", "quiet"] as const).map((kind) => {
      const events = this.#events[kind].filter(({ revision }) => revision <= lastRevision);
      const end = this.ended.has(`${kind} watch`) ? (events.at(-1)?.revision ?? 0) : lastRevision;
      return { client: this.name, ...prefixRange(this.keys[kind]), startRevision, lastRevision: end, events };
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.#busy, this.#idle].map((client) => client({ op: "close" })));
  }

  get #wokenMs() {
    return { "quiet watch": this.#events.quiet[0]?.seenMs, lock: this.lockedMs, observer: this.leaders[1]?.seenMs };
  }

  #watch(client: DrivenClient, kind: "busy" | "quiet"): Promise<Reply> {
    return client({ op: "watch", key: this.keys[kind] }, ({ error, revision, key, value }) => {
      if (error !== undefined) this.ended.set(`${kind} watch`, error);
      if (key !== undefined) this.#events[kind].push({ revision: revision!, key, value, seenMs: performance.now() });
    });
  }

  async #call(request: PutRequest | RangeRequest): Promise<void> {
    const { key } = request;
    const command: Command = request.kind === "put" ? { op: "put", key, value: request.value } : { op: "range", key };
    const invokedMs = performance.now();
    const reply = await this.#busy(command);
    this.memberId = reply.memberId ?? this.memberId;
    const outcome = toOutcome(reply);
    this.operations.push({ client: this.name, request, invokedMs, returnedMs: performance.now(), outcome });
  }
}

function toOutcome({ error, isRefused, revision, pairs }: Reply): Outcome {
  if (error !== undefined) return { kind: isRefused ? "refused" : "unknown", error };
  return { kind: "ok", revision: revision!, ...(pairs && { pairs: pairs.map((pair) => ({ ...pair, lease: 0n })) }) };
}
