// How the memory budget treats each method of etcd's API, in members and proxies.
import type { MemoryKind } from "../../platform/base/index.ts";
import { methods } from "../protobuf/index.ts";

interface CallClass {
  readonly kind: MemoryKind;
  /** See `Reservation.isEssential`. */
  readonly isEssential: boolean;
}

const kinds: readonly (readonly [RegExp, MemoryKind])[] = [
  [/KV\/Range/, "reads"],
  [/KV\/(Put|DeleteRange|Txn)$/, "writes"],
  [/\.Watch\/|Election\/Observe$/, "watches"],
  [/\.Lease\//, "leases"],
  [/Maintenance\/Snapshot$/, "snapshots"],
];

/**
 * Lease renewals, compaction, health checks and administrative commands are essential. Authenticate is not, because any
 * client may call it.
 */
const essential = /LeaseKeepAlive$|KV\/Compact$|\.Health\/|\.Cluster\/|\.Maintenance\/|\.Auth\/(?!Authenticate$)/;

const classes = new Map<string, CallClass>();
const other: CallClass = { kind: "other", isEssential: false };

export function classifyCall(path: string): CallClass {
  if (classes.size === 0) {
    for (const method of methods) {
      const [, kind = "other"] = kinds.find(([pattern]) => pattern.test(method.path)) ?? [];
      classes.set(method.path, { kind, isEssential: essential.test(method.path) });
    }
  }
  return classes.get(path) ?? other;
}
