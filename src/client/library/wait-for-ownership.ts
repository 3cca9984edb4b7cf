import { SessionExpired } from "../core/index.ts";
import { abortWith, untilAborted } from "./abort-with.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { EtcdError } from "./error.ts";
import { type HeldLease, isWorthNewLease, type Leases } from "./lease.ts";
import type { LockOptions } from "./lease-types.ts";
import { Owner } from "./owner.ts";
import { publicError } from "./translate-error.ts";

/** The oldest key in a queue, which holds the lock or leadership. */
interface QueueHead {
  readonly key: string;
  readonly revision: number;
}

interface Queue {
  readonly calls: Calls;
  readonly leases: Leases;
  /** Describes the lock or leadership in error messages, for example `lock "name"`. */
  readonly what: string;
  /**
   * Joins the queue and waits to reach its head; undefined if a non-blocking attempt fails. Leaves the queue on
   * failure.
   * @throws {ClientError}
   * @throws {SessionExpired}
   */
  join(lease: HeldLease, signal: AbortSignal): Promise<QueueHead | undefined>;
}

/**
 * Waits for ownership; undefined if a non-blocking attempt fails. Each call has its own lease, so it also
 * excludes other callers in the same process. A waiter that loses its lease or connection rejoins the queue.
 * @throws {EtcdError}
 */
export async function waitForOwnership(queue: Queue, options: LockOptions): Promise<Owner | undefined> {
  rejectUnknown(options, ["ttlSeconds", ...callOptionNames]);
  const { signal, timeoutMs = Number.POSITIVE_INFINITY, ttlSeconds } = options;
  signal?.throwIfAborted();
  const waiting = new AbortController();
  abortWith(waiting, signal);
  const timer = Number.isFinite(timeoutMs)
    ? queue.calls.cluster.deps.after(timeoutMs, () => waiting.abort(timeoutError(queue.what, timeoutMs)))
    : undefined;
  try {
    for (let failures = 1; ; failures++) {
      const outcome = await tryOnce(queue, ttlSeconds, waiting.signal);
      if (outcome !== "again") return outcome;
      await queue.calls.backOff(failures, waiting.signal).catch(() => {});
    }
  } finally {
    timer?.cancel();
    waiting.abort();
  }
}

async function tryOnce(
  { calls, join, leases, what }: Queue,
  ttlSeconds: number | undefined,
  signal: AbortSignal,
): Promise<Owner | undefined | "again"> {
  const lease = await leases.open({ ttlSeconds, signal, timeoutMs: Number.POSITIVE_INFINITY });
  const joining = new AbortController();
  abortWith(joining, signal);
  abortWith(joining, lease.lost);
  try {
    const head = await untilAborted(join(lease, joining.signal), joining.signal);
    if (head !== undefined) return new Owner(calls, { ...head, lease, what });
  } catch (error) {
    // Not awaited: the caller has cancelled, or the servers may be unreachable.
    lease.close();
    signal.throwIfAborted();
    const translated = publicError(error, { isRepeatable: true, signal });
    const isLost = lease.lost.aborted || error instanceof SessionExpired;
    if (isLost || isWorthNewLease(translated)) return "again";
    throw translated;
  } finally {
    joining.abort();
  }
  await lease.close();
  return undefined;
}

function timeoutError(what: string, timeoutMs: number): EtcdError {
  const message = `${what} was not acquired within ${timeoutMs} ms`;
  return new EtcdError(message, { code: "TIMEOUT", retry: "safe" });
}
