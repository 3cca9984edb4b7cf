// Clients, watchers and a lease holder that use a cluster during failures. At the end, everything that they saw is
// compared with what a linearizable store may show.
import assert from "node:assert/strict";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { checkHistory } from "../history/check-history.ts";
import { pairOf } from "../history/messages.ts";
import type { KeySpaceRecord, OperationRecord, RevisionRecord, WatchRecord } from "../history/records.ts";
import type { Cluster } from "./cluster.ts";
import type { Targets } from "./failover-client.ts";
import { LeaseHolder, lease } from "./lease-holder.ts";
import { LoadClient } from "./load-client.ts";
import { agreement } from "./observe.ts";
import { type Stalls, stallsOf } from "./stalls.ts";
import { everything, WatchLog } from "./watch-log.ts";

const { LeaseRevokeRequest, RangeRequest } = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];
const { LeaseRevoke } = services["etcdserverpb.Lease"];

const clientsDefault = 4;
const watchersDefault = 3;
/** Shorter pauses are due to the machine, which runs other tests too; waiting for an election takes far longer. */
const stallFromMs = 250;
const violationsShownMax = 20;

/** For tests in which no operation may fail: a slow one does not time out. */
export const longTimeouts: LoadOptions = { responseWithinMs: 30_000, leaseResponseWithinMs: 30_000 };

export interface LoadOptions {
  /** @default 4 */
  readonly clients?: number;
  /** @default 3 */
  readonly watchers?: number;
  /** @default true */
  readonly lease?: boolean;
  /** Timeout for a member's response. @default 1000 */
  readonly responseWithinMs?: number;
  /** The same for the lease holder. @default 2000 */
  readonly leaseResponseWithinMs?: number;
  readonly seed?: number;
  /** What the clients use. @default the running members */
  readonly targets?: Targets;
}

export interface LoadReport {
  readonly writes: number;
  readonly reads: number;
  /** Operations with an unknown outcome. */
  readonly unknown: number;
  /** Times without an acknowledged write of any client. */
  readonly stalls: Stalls;
  /** The store's, after everything. */
  readonly lastRevision: number;
}

interface Watched {
  readonly watches: WatchRecord[];
  readonly revisions: RevisionRecord[];
  readonly lastRevision: number;
}

/** What a load needs of the cluster that it uses. */
export type LoadedCluster = Pick<Cluster, "leader" | "running" | "beforeEnd">;

export class Load {
  readonly #cluster: LoadedCluster;
  readonly #start: KeySpaceRecord;
  readonly #operations: OperationRecord[] = [];
  readonly #watchers: readonly WatchLog[];
  readonly #stop = new AbortController();
  readonly #clients: readonly Promise<void>[];
  /** Settles when a client fails: then the load has failed. */
  readonly #failed: Promise<never>;
  #acknowledged = 0;
  readonly #wakers = new Set<() => void>();

  private constructor(cluster: LoadedCluster, start: KeySpaceRecord, options: LoadOptions) {
    this.#cluster = cluster;
    this.#start = start;
    const targets = options.targets ?? (() => cluster.running);
    const { clients = clientsDefault, watchers = watchersDefault } = options;
    const random = new SeededRandom(options.seed ?? 1);
    const onRecord = (record: OperationRecord) => this.#took(record);
    const { responseWithinMs } = options;
    this.#watchers = Array.from(
      { length: watchers },
      (_, number) => new WatchLog(targets, { number, startRevision: start.revision + 1 }),
    );
    const until = this.#stop.signal;
    const running = Array.from({ length: clients }, (_, number) =>
      new LoadClient({ number, targets, random, responseWithinMs, onRecord }).run(until),
    );
    if (options.lease ?? true) {
      const holder = new LeaseHolder(targets, { onRecord, responseWithinMs: options.leaseResponseWithinMs });
      running.push(holder.run(until));
    }
    this.#clients = running;
    this.#failed = new Promise((_, reject) => {
      for (const client of running) client.catch(reject);
    });
    this.#failed.catch(() => undefined);
    cluster.beforeEnd(() => this.#end());
  }

  /** From now on, nobody else may write. */
  static async start(cluster: LoadedCluster, options: LoadOptions = {}): Promise<Load> {
    const leader = await cluster.leader();
    const request = RangeRequest.create({ key: Buffer.from(everything.key), rangeEnd: Buffer.from(everything.end) });
    // The lease of an earlier load could expire before its first renewal. It may exist without its key.
    await leader.client.call(LeaseRevoke, LeaseRevokeRequest.create({ id: lease }));
    const { header, kvs } = await leader.client.request(Range, request);
    assert.ok(!kvs.some((kv) => kv.lease === lease), "the lease of the earlier load is revoked");
    const start = { revision: header!.revision, pairs: kvs.map(pairOf) };
    return new Load(cluster, start, options);
  }

  /** Resolves after this many more acknowledged writes. @throws {Error} If they do not come in time. */
  async goesOn(writes = 100, withinMs = 30_000): Promise<void> {
    const goal = this.#acknowledged + writes;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const poll = () => {
      if (this.#acknowledged >= goal) resolve();
    };
    const late = () => reject(new Error(`${this.#acknowledged} of ${goal} writes after ${withinMs} ms`));
    const timer = setTimeout(late, withinMs);
    this.#wakers.add(poll);
    try {
      await Promise.race([promise, this.#failed]);
    } finally {
      clearTimeout(timer);
      this.#wakers.delete(poll);
    }
  }

  /**
   * Ends the load. All members then have the same data, and what the clients saw is possible in a correct cluster.
   *
   * @throws {AssertionError} Otherwise, with the first violations.
   */
  async finish(): Promise<LoadReport> {
    this.#stop.abort();
    await Promise.all(this.#clients);
    await agreement(this.#cluster.running);
    const { watches, revisions, lastRevision } = await this.#watched();
    const operations = this.#operations;
    const violations = checkHistory({ start: this.#start, operations, revisions, watches });
    const shown = violations.slice(0, violationsShownMax);
    assert.deepEqual(shown, [], `${violations.length} violations`);
    return { ...this.#report(), lastRevision };
  }

  #end(): void {
    this.#stop.abort();
    for (const watcher of this.#watchers) watcher.stop();
  }

  /** What the watchers saw, and the whole history as each member now returns it from the start. */
  async #watched(): Promise<Watched> {
    const leader = await this.#cluster.leader();
    const empty = RangeRequest.create({ key: Buffer.from(everything.key) });
    const { revision } = (await leader.client.request(Range, empty)).header!;
    const startRevision = this.#start.revision + 1;
    const replayers = this.#cluster.running.map(
      (member, place) => new WatchLog(() => [member], { number: this.#watchers.length + place, startRevision }),
    );
    const all = [...this.#watchers, ...replayers];
    await Promise.all(all.map((watcher) => watcher.reached(revision)));
    const watches = all.map((watcher) => watcher.stop());
    return { watches, revisions: revisionsOf(watches), lastRevision: revision };
  }

  #took(record: OperationRecord): void {
    this.#operations.push(record);
    if (!isAcknowledgedWrite(record)) return;
    this.#acknowledged++;
    for (const waker of [...this.#wakers]) waker();
  }

  #report(): Omit<LoadReport, "lastRevision"> {
    const known = this.#operations.filter(({ outcome }) => outcome.kind === "ok");
    const writes = known.filter(isAcknowledgedWrite);
    return {
      writes: writes.length,
      reads: known.length - writes.length,
      unknown: this.#operations.length - known.length,
      stalls: stallsOf(
        writes.map(({ returnedMs }) => returnedMs),
        stallFromMs,
      ),
    };
  }
}

function isAcknowledgedWrite({ request, outcome }: OperationRecord): boolean {
  if (outcome.kind !== "ok") return false;
  return request.kind === "put" || request.kind === "delete" || request.kind === "txn";
}

/** The history as the last member returns it, with the times at which anybody first saw each revision. */
export function revisionsOf(watches: readonly WatchRecord[]): RevisionRecord[] {
  const firstSeenMs = new Map<number, number>();
  for (const { revision, seenMs } of watches.flatMap(({ events }) => events)) {
    firstSeenMs.set(revision, Math.min(seenMs, firstSeenMs.get(revision) ?? seenMs));
  }
  const byRevision = Map.groupBy(watches.at(-1)!.events, ({ revision }) => revision);
  return [...byRevision].map(([revision, events]) => ({
    revision,
    seenMs: firstSeenMs.get(revision)!,
    changes: events.map(({ key, value }) => ({ key, value })),
  }));
}
