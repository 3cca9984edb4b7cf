// Where the appliance is known to differ from upstream etcd 3.4.23 or 3.7.5, which the tests compare with.
// Any other difference is a bug.
import type { Plain, PlainMessage } from "../support/plain-message.ts";

interface KnownDifference {
  readonly rpc: string;
  readonly what: string;
  readonly reason: string;
  /** Hides the difference in both responses; without it, the tests do not send such requests. */
  readonly hide?: (response: PlainMessage) => PlainMessage;
}

function without(message: PlainMessage, ...fields: readonly string[]): PlainMessage {
  return Object.fromEntries(Object.entries(message).filter(([name]) => !fields.includes(name)));
}

function sorted(values: Plain | undefined): readonly Plain[] {
  return Array.isArray(values) ? [...values].sort() : [];
}

const knownDifferences: readonly KnownDifference[] = [
  {
    rpc: "/etcdserverpb.Maintenance/Alarm",
    what: "3.4.23 sends no header",
    reason: "Fixed in 3.5.",
    hide: (response) => without(response, "header"),
  },
  {
    rpc: "/etcdserverpb.Maintenance/Status",
    what: "version, sizes of the database, raft indexes, and fields that 3.4 does not report",
    reason:
      "The releases differ, upstream etcd's file is bbolt pages, and a starting leader sets the cluster version once or twice.",
    hide: (response) =>
      without(
        response,
        "version",
        "dbSize",
        "dbSizeInUse",
        "raftIndex",
        "raftAppliedIndex",
        "dbSizeQuota",
        "downgradeInfo",
        "storageVersion",
      ),
  },
  {
    rpc: "/etcdserverpb.Maintenance/HashKV",
    what: "3.4.23 rejects the revision of the last compaction itself",
    reason: "Since 3.5 that hash is what members compare after a compaction.",
  },
  {
    rpc: "/etcdserverpb.Maintenance/HashKV",
    what: "3.4.23 does not report which revision it has hashed",
    reason: "Since 3.6 it is in the response.",
    hide: (response) => without(response, "hash_revision"),
  },
  {
    rpc: "/etcdserverpb.Lease/LeaseTimeToLive",
    what: "remaining seconds and the order of keys",
    reason:
      "The two are queried a moment apart, perhaps across a full second; keys come in the random order of a Go map.",
    hide: (response) => ({ ...without(response, Number(response.TTL) > 0 ? "TTL" : ""), keys: sorted(response.keys) }),
  },
  {
    rpc: "/etcdserverpb.KV/Range",
    what: "sort orders and targets that have no name",
    reason: "Late releases reject them, 3.4.23 ignores them.",
  },
  {
    rpc: "/etcdserverpb.KV/Range",
    what: "3.7.5 omits leases from the response to a keys-only range",
    reason: "It reads only its index then. The appliance returns them, as releases up to 3.6 do.",
  },
  {
    rpc: "/etcdserverpb.KV/Txn",
    what: "which of several errors 3.7.5 returns",
    reason:
      "It checks operations in their order, and the lease of a put before its key. The appliance checks all puts first, and the key before the lease, as 3.4.23 does.",
  },
  {
    rpc: "/etcdserverpb.KV/Txn",
    what: "a put that keeps the value or lease of a key that the same transaction deletes with an open-ended range",
    reason:
      "Upstream etcd's check for duplicate keys does not see such a range, so it finds the key missing in the middle of the transaction and panics.",
  },
  {
    rpc: "/etcdserverpb.Watch/Watch",
    what: "3.4.23 does not send deletions at the revision of the last compaction",
    reason: "Since 3.4.34 and 3.5.16 a compaction keeps a tombstone at its own revision.",
  },
  {
    rpc: "/etcdserverpb.Watch/Watch",
    what: "negative start revisions",
    reason: "Late releases cancel such a watch at once.",
  },
  {
    rpc: "/etcdserverpb.Watch/Watch",
    what: "3.4.23 responds to a progress request at once, also when a watcher is still behind",
    reason: "Fixed in 3.5.8: the response guarantees that all events up to its revision were sent.",
  },
  {
    rpc: "/etcdserverpb.Watch/Watch",
    what: "3.7.5 ignores progress requests on a stream with a watcher that it has cancelled because of a compaction",
    reason:
      "It counts that watcher as unsynced until the client cancels it too. The appliance responds, as 3.4.23 does.",
  },
];

/** The response without the known differences. */
export function hideKnownDifferences(rpc: string, response: PlainMessage): PlainMessage {
  return knownDifferences
    .filter((difference) => difference.rpc === rpc)
    .reduce((shown, difference) => difference.hide?.(shown) ?? shown, response);
}
