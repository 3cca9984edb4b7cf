// Reads keys and leases from the cluster, in the form that the plan uses.
import { ClientError, type KeyRange, readInParts } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { type mvccpb, services } from "../../wire/protobuf/index.ts";
import { AdminError } from "../error.ts";
import type { OpenClient } from "../history/key-history.ts";
import { findEndedLeases } from "./judge-key.ts";
import type { StoredKey, StoredKeys } from "./plan-undo.ts";

const { LeaseTimeToLive } = services["etcdserverpb.Lease"];

/** For more keys than this, use a restore. */
const undoneKeysMax = 100_000;

export const toBytes = (text: string): Buffer => Buffer.from(text, "latin1");

export interface Selection {
  readonly range: KeyRange;
  /** If set, the other keys of the range are ignored. The set is in key order. */
  readonly only?: ReadonlySet<string>;
}

/** Selects exactly these keys, of which there must be at least one. */
export function selectKeys(keys: readonly string[]): Selection {
  const sorted = keys.toSorted();
  // A user may lack the permission for a range that ends after its only key.
  const rangeEnd = toBytes(sorted.length === 1 ? "" : `${sorted.at(-1)}\0`);
  return { range: { key: toBytes(sorted[0]!), rangeEnd }, only: new Set(sorted) };
}

function toStoredKey({ value, lease, modRevision }: mvccpb.KeyValue): StoredKey {
  return { value: value.toString("latin1"), lease: String(lease), modRevision };
}

/** Adds the selected ones among `kvs`. @throws {AdminError} if they become too many */
export function collectKeys(
  keys: Map<string, StoredKey>,
  kvs: readonly mvccpb.KeyValue[],
  { only }: Pick<Selection, "only">,
): void {
  for (const kv of kvs) {
    const key = kv.key.toString("latin1");
    if (only?.has(key) !== false) keys.set(key, toStoredKey(kv));
  }
  if (keys.size <= undoneKeysMax) return;
  throw new AdminError(`undo supports at most ${undoneKeysMax} keys: choose a longer prefix, or restore the cluster`);
}

interface KeysAtRevision {
  readonly keys: StoredKeys;
  readonly revision: number;
}

/** @param revision - 0 for the newest @throws {AdminError | ClientError} */
export async function readKeys(
  { client, options }: OpenClient,
  selection: Selection,
  revision: number,
): Promise<KeysAtRevision> {
  const keys = new Map<string, StoredKey>();
  let readAt = revision;
  const read = { range: selection.range, revision, isKeysOnly: false };
  const parts = readInParts(client, read, options);
  const selected = selection.only?.values();
  let next = selected?.next().value;
  for (let part = await parts.next(); part.done !== true;) {
    const { header, kvs } = part.value;
    readAt ||= header!.revision;
    collectKeys(keys, kvs, selection);
    // Few keys may be selected from a large range, so the next page starts at one of them.
    const last = kvs.at(-1)?.key.toString("latin1") ?? "";
    while (next !== undefined && next <= last) next = selected!.next().value;
    part = await parts.next(next === undefined ? undefined : toBytes(next));
  }
  return { keys, revision: readAt };
}

export function isCompacted(error: unknown): boolean {
  return error instanceof ClientError && error.message === etcdErrors.Compacted.message;
}

/** @throws {ClientError} */
export function queryEndedLeases({ client, options }: OpenClient, leases: readonly string[]): Promise<Set<string>> {
  return findEndedLeases(leases, async (lease) => {
    const request = LeaseTimeToLive.request.create({ id: BigInt(lease) });
    // The remaining TTL is 0 during a lease's last second.
    return (await client.unary(LeaseTimeToLive, request, options)).ttl >= 0n;
  });
}
