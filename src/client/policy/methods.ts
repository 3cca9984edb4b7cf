// What each RPC does to the cluster. Clients and proxies decide by this table what they may repeat.
import { etcdserverpb, ProtobufError } from "../../wire/protobuf/index.ts";

export interface MethodEffect {
  /** With "depends", the request decides between a read and a write. "watch" and "renewals" are streams. */
  readonly kind: "read" | "write" | "depends" | "watch" | "renewals";
  /** Whether this request may run twice without anybody noticing. For "depends", it is a read then. */
  readonly isHarmless?: (request: Buffer) => boolean;
  /**
   * A second run changes no key, but may fail because of the first: a lease exists, or is gone. Clients repeat such a
   * call, as clientv3 does (etcd: client/v3/retry.go). Proxies do not, as their client would misread that error.
   */
  readonly isIdempotent?: boolean;
}

const reads: Readonly<Record<string, readonly string[]>> = {
  "etcdserverpb.KV": ["Range", "RangeStream"],
  "etcdserverpb.Lease": ["LeaseTimeToLive", "LeaseLeases"],
  "etcdserverpb.Cluster": ["MemberList"],
  "etcdserverpb.Maintenance": ["Status", "Hash", "HashKV", "Snapshot"],
  "etcdserverpb.Auth": ["AuthStatus", "Authenticate", "UserGet", "UserList", "RoleGet", "RoleList"],
  "v3electionpb.Election": ["Leader", "Observe"],
  "grpc.health.v1.Health": ["Check", "List", "Watch"],
};

const isReadOnlyTxn = inspect((request) => isReadTxn(etcdserverpb.TxnRequest.decode(request)));
const listsAlarms = inspect(
  (request) => etcdserverpb.AlarmRequest.decode(request).action === etcdserverpb.AlarmAction.GET,
);
const validatesDowngrade = inspect(
  (request) => etcdserverpb.DowngradeRequest.decode(request).action === etcdserverpb.DowngradeAction.VALIDATE,
);
/** Nobody learns the ID of the other lease, so it expires without keys. */
const grantsAnyId = inspect((request) => etcdserverpb.LeaseGrantRequest.decode(request).id === 0n);

const effects = new Map<string, MethodEffect>([
  ...Object.entries(reads).flatMap(([service, names]) =>
    names.map((name) => [`/${service}/${name}`, { kind: "read" }] as const),
  ),
  ["/etcdserverpb.Watch/Watch", { kind: "watch" }],
  ["/etcdserverpb.Lease/LeaseKeepAlive", { kind: "renewals" }],
  ["/etcdserverpb.KV/Txn", { kind: "depends", isHarmless: isReadOnlyTxn }],
  ["/etcdserverpb.Maintenance/Downgrade", { kind: "depends", isHarmless: validatesDowngrade }],
  ["/etcdserverpb.Maintenance/Alarm", { kind: "depends", isHarmless: listsAlarms, isIdempotent: true }],
  ["/etcdserverpb.Maintenance/MoveLeader", { kind: "write", isIdempotent: true }],
  ["/etcdserverpb.Lease/LeaseGrant", { kind: "write", isHarmless: grantsAnyId, isIdempotent: true }],
  ["/etcdserverpb.Lease/LeaseRevoke", { kind: "write", isIdempotent: true }],
]);

/** Every unlisted path counts as a write, including methods that this release does not know. */
export function effectOf(path: string): MethodEffect {
  return effects.get(path) ?? { kind: "write" };
}

/** Makes a predicate false for a malformed request. */
function inspect(holds: (request: Buffer) => boolean): (request: Buffer) => boolean {
  return (request) => {
    try {
      return holds(request);
    } catch (error) {
      if (!(error instanceof ProtobufError)) throw error;
      return false;
    }
  };
}

function isReadTxn({ success, failure }: etcdserverpb.TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestPut, requestDeleteRange, requestTxn }) =>
      requestPut === undefined &&
      requestDeleteRange === undefined &&
      (requestTxn === undefined ? requestRange !== undefined : isReadTxn(requestTxn)),
  );
}
