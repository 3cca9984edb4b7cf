// Leases, their keys, and the locks and elections built on them. Both etcd recipes write a key PREFIX/LEASE, with the
// lease ID in hex. The oldest key under a prefix is the holder and the others wait, so all can be found from the leases
// without a scan.
import { type ByteText, fromBase64, fromText } from "./bytes.ts";
import { code, type Gateway, RejectedError } from "./gateway.ts";
import { type Entry, readRange } from "./kv.ts";

export interface Lease {
  /** The lease ID in decimal. */
  readonly id: string;
  readonly grantedSeconds: number;
  /** The remaining TTL at the time of the response. */
  readonly secondsLeft: number;
  readonly keys: readonly ByteText[];
}

/** The ID in etcdctl's format. */
export function leaseHex(id: string): string {
  return BigInt.asUintN(64, BigInt(id)).toString(16);
}

export async function listLeases(gateway: Gateway): Promise<readonly string[]> {
  const { leases = [] } = await gateway.call<{ leases?: { ID: string }[] }>("lease/leases", {});
  return leases.map(({ ID }) => ID);
}

/** Undefined if the lease no longer exists. */
export async function readLease(gateway: Gateway, id: string, signal?: AbortSignal): Promise<Lease | undefined> {
  try {
    const response = await gateway.call<{ TTL?: string; grantedTTL?: string; keys?: string[] }>(
      "lease/timetolive",
      { ID: id, keys: true },
      { signal },
    );
    const secondsLeft = Number(response.TTL ?? 0);
    if (secondsLeft < 0) return undefined;
    const keys = (response.keys ?? []).map(fromBase64);
    return { id, grantedSeconds: Number(response.grantedTTL ?? 0), secondsLeft, keys };
  } catch (error) {
    if (isLeaseMissing(error)) return undefined;
    throw error;
  }
}

/** Unlike `readLease`, this needs no permission for the lease's keys. */
export async function leaseExists(gateway: Gateway, id: string, signal: AbortSignal): Promise<boolean> {
  const { TTL = "0" } = await gateway.call<{ TTL?: string }>("lease/timetolive", { ID: id }, { signal });
  return Number(TTL) >= 0;
}

export function isLeaseMissing(error: unknown): boolean {
  return error instanceof RejectedError && error.code === code.notFound;
}

export interface LockQueue {
  readonly prefix: ByteText;
  /** The holder, then the waiters in order. */
  readonly entries: readonly Entry[];
}

/** The prefix of a lock or an election, if the key belongs to one. */
export function findLockPrefix(key: ByteText, lease: string): ByteText | undefined {
  const ending = fromText(`/${leaseHex(lease)}`);
  return key.endsWith(ending) ? (key.slice(0, key.length - ending.length + 1) as ByteText) : undefined;
}

export async function readLockQueue(gateway: Gateway, prefix: ByteText, signal?: AbortSignal): Promise<LockQueue> {
  const end = `${prefix.slice(0, -1)}0` as ByteText;
  const { entries } = await readRange(gateway, { key: prefix, end, signal });
  return {
    prefix,
    entries: entries
      .filter(({ key, lease }) => findLockPrefix(key, lease) === prefix)
      .sort((a, b) => (a.createRevision < b.createRevision ? -1 : 1)),
  };
}
