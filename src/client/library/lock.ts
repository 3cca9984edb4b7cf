import { Mutex } from "../core/index.ts";
import type { Calls } from "./calls.ts";
import type { HeldLease, Leases } from "./lease.ts";
import type { LockOptions } from "./lease-types.ts";
import type { Owner } from "./owner.ts";
import { waitForOwnership } from "./wait-for-ownership.ts";

/** Waits for a lock. @throws {EtcdError} */
export async function acquire(
  parts: { readonly calls: Calls; readonly leases: Leases },
  name: string,
  options: LockOptions,
): Promise<Owner> {
  const join = async (lease: HeldLease, signal: AbortSignal) => {
    const mutex = new Mutex(lease.session, name);
    await mutex.lock({ signal, failsOnStall: true });
    return { key: mutex.key, revision: mutex.revision };
  };
  return (await waitForOwnership({ ...parts, join, what: describeLock(name) }, options))!;
}

/** Takes a lock if it is free. @throws {EtcdError} */
export function tryAcquire(
  parts: { readonly calls: Calls; readonly leases: Leases },
  name: string,
  options: LockOptions,
): Promise<Owner | undefined> {
  const join = async (lease: HeldLease, signal: AbortSignal) => {
    const mutex = new Mutex(lease.session, name);
    const isFree = await mutex.tryLock({ signal, failsOnStall: true });
    return isFree ? { key: mutex.key, revision: mutex.revision } : undefined;
  };
  const { timeoutMs } = parts.calls.limitFor(options);
  return waitForOwnership({ ...parts, join, what: describeLock(name) }, { ...options, timeoutMs });
}

/** @throws {TypeError} */
function describeLock(name: string): string {
  if (typeof name === "string" && name !== "") return `lock ${JSON.stringify(name)}`;
  throw new TypeError(`Invalid lock name ${JSON.stringify(name)}; expected a non-empty string`);
}
