// Keeps a key in the cluster. Each round writes it with a new lease, and lasts until the lease is lost or the key is
// deleted. A key that another process overwrites is left alone, so that an old and a new instance do not fight over it.
import { policyLimits } from "../policy/index.ts";
import { abortWith, untilAborted } from "./abort-with.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { EtcdError } from "./error.ts";
import { isWorthNewLease, type Leases } from "./lease.ts";
import type { RegisterOptions, Registration } from "./lease-types.ts";
import { put } from "./put.ts";
import { rereadKey } from "./range-reader.ts";
import { KeyWatch } from "./watch.ts";
import { putRequest } from "./write-requests.ts";

interface Entry {
  readonly calls: Calls;
  readonly leases: Leases;
  /** Aborts before the client revokes its leases, which must not cause another round. */
  readonly closing: AbortSignal;
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Resolves after the first write. @throws {TypeError} @throws {EtcdError} if the cluster rejects that write */
export async function register(entry: Entry, options: RegisterOptions): Promise<Registration> {
  rejectUnknown(options, ["ttlSeconds", "onRegistered", "onLost", ...callOptionNames]);
  const { timeoutMs = Number.POSITIVE_INFINITY } = options;
  const stop = new AbortController();
  abortWith(stop, options.signal);
  abortWith(stop, entry.closing);
  const timeOut = (): void =>
    stop.abort(new EtcdError(`the key was not registered within ${timeoutMs} ms`, { code: "TIMEOUT", retry: "safe" }));
  const timer = Number.isFinite(timeoutMs) ? entry.calls.cluster.deps.after(timeoutMs, timeOut) : undefined;
  let running: Promise<void>;
  const written = new Promise<void>((onWritten) => {
    running = runRounds(entry, { ...options, signal: stop.signal, onWritten }).catch((error) => stop.abort(error));
  });
  await untilAborted(written, stop.signal).finally(() => timer?.cancel());
  const close = (): Promise<void> => {
    stop.abort();
    return running;
  };
  return { close, [Symbol.asyncDispose]: close };
}

type RoundOptions = RegisterOptions & { readonly signal: AbortSignal; onWritten(): void };

/** After the first write, no error is final: a full database or a missing permission may be repaired. */
async function runRounds(entry: Entry, options: RoundOptions): Promise<void> {
  const { signal, onRegistered, onLost } = options;
  let wasRegistered = false;
  let lastReason: string | undefined;
  // The callbacks run on their own, so that an exception in one is not taken for a failure of the cluster.
  const onWritten = (): void => {
    [wasRegistered, lastReason] = [true, undefined];
    queueMicrotask(() => onRegistered?.());
    options.onWritten();
  };
  for (let failures = 1; ; failures++) {
    const beganMs = entry.calls.cluster.monotonicMs();
    const reason = await runRound(entry, { ...options, onWritten }).catch((error: Error) => error);
    const isRejection = !isWorthNewLease(reason);
    if (signal.aborted || (isRejection && !wasRegistered)) throw reason;
    if (wasRegistered && (lastReason === undefined || (isRejection && reason.message !== lastReason))) {
      lastReason = reason.message;
      queueMicrotask(() => onLost?.(reason));
    }
    if (entry.calls.cluster.monotonicMs() - beganMs >= policyLimits.backoffMsMax) failures = 1;
    await entry.calls.backOff(failures, signal);
  }
}

/** @throws why the round has ended */
async function runRound({ calls, leases, key, value }: Entry, options: RoundOptions): Promise<never> {
  const { ttlSeconds } = options;
  const lease = await leases.open({ ttlSeconds, signal: options.signal, timeoutMs: Number.POSITIVE_INFINITY });
  const round = new AbortController();
  const { signal } = round;
  abortWith(round, options.signal);
  abortWith(round, lease.lost);
  try {
    const { revision } = await put(calls, putRequest(key, value, { lease }), { signal });
    options.onWritten();
    const followKey = async (): Promise<void> => {
      for await (const { type } of new KeyWatch(calls, key, { fromRevision: revision, only: "delete", signal })) {
        if (type === "compacted" && (await rereadKey(calls, key, signal)) !== undefined) continue;
        round.abort(new EtcdError("the key was deleted", { code: "NOT_FOUND", retry: "safe" }));
      }
    };
    // A user who may only write cannot watch the key, and relies on the lease alone.
    followKey().catch(() => {});
    return await untilAborted(new Promise<never>(() => {}), signal);
  } finally {
    round.abort();
    await lease.close();
  }
}
