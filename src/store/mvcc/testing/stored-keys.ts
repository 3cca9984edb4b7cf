// Short forms of writes and reads, for tests.
import { decodeKeyValue } from "../key-value.ts";
import type { Store } from "../store-contract.ts";

/** Each key-value is written in a revision of its own. undefined deletes the key. */
export function writeKeys(store: Store, values: Readonly<Record<string, string | undefined>>, lease = 0n): void {
  for (const [key, value] of Object.entries(values)) {
    const txn = store.write();
    if (value === undefined) txn.deleteRange(key, "");
    else txn.put(key, Buffer.from(value), lease);
    txn.end();
  }
}

export async function readKeys(store: Store, revision = 0): Promise<Record<string, string>> {
  const query = { key: "\0", end: "\0", revision, limit: 0, countOnly: false };
  const { payloads } = await store.whenLoaded(() => store.range(query));
  return Object.fromEntries(payloads.map(decodeKeyValue).map(({ key, value }) => [key, value.toString()]));
}

export async function compactAll(store: Store): Promise<void> {
  store.compact(store.currentRevision);
  await store.runCompaction();
}
