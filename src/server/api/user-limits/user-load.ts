// What one user is using, and the checks against that user's limits.
import type { Clock, MonotonicMs } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import type { Limits } from "./limits-table.ts";

/** A user with limits and current use. */
export interface User {
  readonly name: string;
  readonly limits: Limits;
  readonly load: UserLoad;
}

/** @throws {StatusError} */
export function countRequest({ name, limits, load }: User): void {
  const { requestsPerSecond } = limits;
  if (requestsPerSecond === undefined || load.tryAcquire(requestsPerSecond)) return;
  throw limitExceeded(name, "requests-per-second", requestsPerSecond);
}

/** Counts bytes in flight. @returns a function that releases them @throws {StatusError} */
export function holdBytes(user: User, bytes: number): () => void {
  const { limits, load } = user;
  const wanted = load.bytesInFlight + bytes;
  checkLimit(user, { limit: "bytes-in-flight", max: limits.bytesInFlight, wanted });
  load.bytesInFlight += bytes;
  return () => {
    load.bytesInFlight -= bytes;
  };
}

/**
 * Counts a watch. Those with the same `key` count as one.
 * @returns a function to call once, which releases it
 * @throws {StatusError}
 */
export function holdWatch(user: User, key: string | symbol = Symbol()): () => void {
  const { watches } = user.load;
  const count = watches.get(key) ?? 0;
  if (count === 0) checkLimit(user, { limit: "watches", max: user.limits.watches, wanted: watches.size + 1 });
  watches.set(key, count + 1);
  return () => {
    const left = watches.get(key)! - 1;
    if (left > 0) watches.set(key, left);
    else watches.delete(key);
  };
}

/** @throws {StatusError} */
export function checkLimit(
  { name }: Pick<User, "name">,
  { limit, max = Infinity, wanted }: { limit: string; max: number | undefined; wanted: number },
): void {
  if (wanted > max) throw limitExceeded(name, limit, max);
}

export function limitExceeded(name: string, limit: string, max: number): StatusError {
  const who = name === "" ? "clients without a user" : `user ${JSON.stringify(name)}`;
  const text = `etcdserver: limit of ${who} exceeded: ${limit}, at most ${max}`;
  return new StatusError(StatusCode.resourceExhausted, text);
}

/** Current use by one user. */
export class UserLoad {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The number of open watches with each key; see `holdWatch`. */
  readonly watches = new Map<string | symbol, number>();
  bytesInFlight = 0;
  /** The tokens left in a token bucket whose capacity is one second of requests. */
  #left = Number.POSITIVE_INFINITY;
  #countedMs: MonotonicMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Counts a request. False if it exceeds the limit. */
  tryAcquire(perSecond: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const since = ((nowMs - this.#countedMs) * perSecond) / 1_000;
    this.#left = Math.min(perSecond, this.#left + since);
    this.#countedMs = nowMs;
    if (this.#left < 1) return false;
    this.#left--;
    return true;
  }

  /** Nothing is in use, and the bucket is full again. */
  get isIdle(): boolean {
    const isQuiet = this.#clock.monotonicMs() - this.#countedMs > 1_000;
    return isQuiet && this.bytesInFlight === 0 && this.watches.size === 0;
  }
}
