// Transactions that change keys only if they are unmodified since the user loaded them.
import { type ByteText, isInRange, toBase64 } from "./bytes.ts";
import type { Gateway } from "./gateway.ts";
import { type Entry, type JsonEntry, type JsonHeader, type KeyRange, toEntry, toJsonRange } from "./kv.ts";

export type Change =
  | {
      readonly kind: "put";
      readonly key: ByteText;
      readonly value: ByteText;
      /** If absent, the key keeps its lease. */
      readonly lease?: string;
      /** The mod revision that the user saw, or 0 if the key did not exist. */
      readonly seenRevision: bigint;
    }
  | { readonly kind: "delete"; readonly key: ByteText; readonly seenRevision: bigint };

type Outcome =
  | { readonly kind: "done"; readonly revision: bigint }
  /** Nothing was changed. */
  | { readonly kind: "conflict"; readonly current: ReadonlyMap<ByteText, Entry> };

interface JsonTxnResponse {
  readonly header: JsonHeader;
  readonly succeeded?: boolean;
  readonly responses?: readonly {
    readonly response_range?: { readonly kvs?: readonly JsonEntry[] };
    readonly response_delete_range?: { readonly deleted?: string };
  }[];
}

function toOperation(change: Change): object {
  const key = toBase64(change.key);
  if (change.kind === "delete") return { request_delete_range: { key } };
  const put = { key, value: toBase64(change.value) };
  if (change.lease !== undefined) return { request_put: { ...put, lease: change.lease } };
  return { request_put: change.seenRevision === 0n ? put : { ...put, ignore_lease: true } };
}

interface OwnWrite {
  /** Whether it puts or deletes the key. */
  readonly findEffect: (key: ByteText) => Change["kind"] | undefined;
  /** The revision that it has created. Undefined if it has failed, or if its outcome is unknown. */
  readonly revision: Promise<bigint | undefined>;
}

const writeListeners = new Set<(write: OwnWrite) => void>();

/** Reports each write of this page when it starts. Returns a function that unsubscribes. */
export function watchOwnWrites(listener: (write: OwnWrite) => void): () => void {
  writeListeners.add(listener);
  return () => writeListeners.delete(listener);
}

function write(
  gateway: Gateway,
  { findEffect, ...request }: Pick<OwnWrite, "findEffect"> & Readonly<Record<string, unknown>>,
): Promise<JsonTxnResponse> {
  const response = gateway.call<JsonTxnResponse>("kv/txn", request);
  const revision = response.then(
    ({ succeeded, header }) => (succeeded ? BigInt(header.revision ?? 0) : undefined),
    () => undefined,
  );
  for (const listener of writeListeners) listener({ findEffect, revision });
  return response;
}

/** Makes all changes, or none if any of the keys was changed since. */
export async function change(gateway: Gateway, changes: readonly Change[]): Promise<Outcome> {
  const response = await write(gateway, {
    findEffect: (key) => changes.find((change) => change.key === key)?.kind,
    compare: changes.map(({ key, seenRevision }) => ({
      key: toBase64(key),
      target: "MOD",
      mod_revision: String(seenRevision),
    })),
    success: changes.map(toOperation),
    failure: changes.map(({ key }) => ({ request_range: { key: toBase64(key) } })),
  });
  if (response.succeeded) return { kind: "done", revision: BigInt(response.header.revision ?? 0) };
  const found = (response.responses ?? []).flatMap((r) => r.response_range?.kvs ?? []).map(toEntry);
  return { kind: "conflict", current: new Map(found.map((entry) => [entry.key, entry])) };
}

type RangeOutcome =
  | { readonly kind: "done"; readonly revision: bigint; readonly deleted: number }
  /** A key in the range was changed since, and nothing was deleted. */
  | { readonly kind: "conflict" };

/** Deletes all keys of a range at once, if none was changed or created after `seenRevision`. */
export async function deleteRange(gateway: Gateway, range: KeyRange, seenRevision: bigint): Promise<RangeOutcome> {
  const json = toJsonRange(range);
  const unchanged = { target: "MOD", result: "LESS", mod_revision: String(seenRevision + 1n) };
  const response = await write(gateway, {
    findEffect: (key) => (isInRange(key, range) ? "delete" : undefined),
    compare: [{ ...json, ...unchanged }],
    success: [{ request_delete_range: json }],
  });
  if (!response.succeeded) return { kind: "conflict" };
  return {
    kind: "done",
    revision: BigInt(response.header.revision ?? 0),
    deleted: Number(response.responses?.[0]?.response_delete_range?.deleted ?? 0),
  };
}
