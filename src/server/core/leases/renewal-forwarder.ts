import { type Clock, EtcdError, SharedRuns } from "../../../platform/base/index.ts";
import { type BatchedTtl, type PeerQueries, renewalBatchesMax, renewalsPerBatchMax } from "../../peer/index.ts";

interface ForwarderDeps {
  readonly clock: Clock;
  readonly queries: Pick<PeerQueries, "renewLease" | "renewLeases">;
  readonly leader: bigint;
  /** Aborts when another member leads. */
  readonly replaced: AbortSignal;
}

/**
 * Sends a follower's lease renewals to one leader, in batches. A renewal never joins a request that was already sent,
 * so the leader confirms its leadership after the renewal arrived. No timer waits for a batch to fill: a client that
 * renews its leases one after another would lose them.
 */
export class RenewalForwarder {
  readonly #deps: ForwarderDeps;
  /** By lease. The API limits the number of renewals in progress. */
  readonly #unsent = new Map<bigint, PromiseWithResolvers<BatchedTtl>>();
  readonly #singles = new SharedRuns<bigint, bigint>();
  #senderCount = 0;
  #acceptsBatches = true;

  constructor(deps: ForwarderDeps) {
    this.#deps = deps;
  }

  /** Returns the lease's TTL in seconds, or 0 if it does not exist. */
  async renew(id: bigint): Promise<bigint> {
    const { queries, leader, replaced } = this.#deps;
    const ttl = this.#acceptsBatches ? await this.#enqueue(id) : undefined;
    return ttl ?? this.#singles.run(id, () => queries.renewLease(leader, id, replaced)).catch(zeroIfGone);
  }

  #enqueue(id: bigint): Promise<BatchedTtl> {
    const renewal = this.#unsent.get(id) ?? Promise.withResolvers();
    const beginsBatch = this.#unsent.size % renewalsPerBatchMax === 0;
    this.#unsent.set(id, renewal);
    if (beginsBatch && this.#senderCount < renewalBatchesMax) void this.#sendAll();
    return renewal.promise;
  }

  async #sendAll(): Promise<void> {
    this.#senderCount++;
    await this.#deps.clock.yield();
    while (this.#unsent.size > 0) await this.#sendBatch();
    this.#senderCount--;
  }

  async #sendBatch(): Promise<void> {
    const { queries, leader, replaced } = this.#deps;
    const ids = this.#unsent.keys().take(renewalsPerBatchMax).toArray();
    const renewals = ids.map((id) => this.#unsent.get(id)!);
    for (const id of ids) this.#unsent.delete(id);
    try {
      const ttls = await queries.renewLeases(leader, ids, replaced);
      this.#acceptsBatches = ttls !== undefined;
      for (const [n, { resolve }] of renewals.entries()) resolve(ttls?.[n]);
    } catch (error) {
      // Unsent renewals fail too, so that their callers check their deadlines.
      for (const { reject } of [...renewals, ...this.#unsent.values()]) reject(error);
      this.#unsent.clear();
    }
  }
}

function zeroIfGone(error: unknown): bigint {
  if (error instanceof EtcdError && error.kind === "LeaseNotFound") return 0n;
  throw error;
}
