import { abortWith } from "./abort-with.ts";
import type { Owner } from "./owner.ts";

/**
 * Runs the function, and releases the ownership afterwards. Its signal aborts when the ownership is lost or `signal`
 * aborts.
 * @throws {EtcdError} OWNERSHIP_LOST if the ownership was lost before the function finished
 */
export async function runAsOwner<T>(
  owner: Owner,
  run: (signal: AbortSignal, owner: Owner) => T | Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const ended = new AbortController();
  abortWith(ended, owner.lost);
  const unsubscribe = abortWith(ended, signal);
  try {
    const result = await run(ended.signal, owner);
    owner.throwIfLost();
    return result;
  } finally {
    unsubscribe();
    await owner.release();
  }
}
