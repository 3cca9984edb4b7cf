// How the memory budget treats each method of etcd's API, in members and proxies.
import { etcdErrors, type MemoryKind, StatusCode } from "../../platform/base/index.ts";
import { methods } from "../protobuf/index.ts";

interface CallClass {
  readonly kind: MemoryKind;
  /** See `Reservation.isEssential`. */
  readonly isEssential: boolean;
  /** The status of a call that is refused because of overload. */
  readonly refusal: { readonly code: StatusCode; readonly message: string };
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

const tooMany = etcdErrors.RequestTooManyRequests;

/** clientv3 and jetcd close all watches of a stream for good, unless it fails with Unavailable or Internal. */
function chooseRefusal(path: string): CallClass["refusal"] {
  if (/\/(Watch|Observe|LeaseKeepAlive)$/.test(path)) return { ...tooMany, code: StatusCode.unavailable };
  // clientv3 logs in whenever it opens a stream. It ignores the code of a failed login if it knows the message.
  if (path.endsWith("/Authenticate")) return { code: StatusCode.unavailable, message: `${tooMany.message} to log in` };
  return tooMany;
}

const classes = new Map<string, CallClass>();
const other: CallClass = { kind: "other", isEssential: false, refusal: tooMany };

export function classifyCall(path: string): CallClass {
  if (classes.size === 0) {
    for (const method of methods) {
      const [, kind = "other"] = kinds.find(([pattern]) => pattern.test(method.path)) ?? [];
      classes.set(method.path, { kind, isEssential: essential.test(method.path), refusal: chooseRefusal(method.path) });
    }
  }
  return classes.get(path) ?? other;
}
