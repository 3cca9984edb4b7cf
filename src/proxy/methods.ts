// Classifies each RPC: whether it is read-only, and how its stream resumes on another member.
import { etcdserverpb } from "../wire/protobuf/index.ts";

const { AlarmAction, AlarmRequest, DowngradeAction, DowngradeRequest, TxnRequest } = etcdserverpb;

/**
 * "read": may be retried. "write": never retried once a member may have received it. "depends": decided by the message. "watch" and
 * "renewals": streams that can resume on another member.
 */
type MethodKind = "read" | "write" | "depends" | "watch" | "renewals";

export interface ProxiedMethod {
  readonly kind: MethodKind;
  /** For "depends". @throws {ProtobufError} */
  readonly isRead?: (message: Buffer) => boolean;
}

const reads: Readonly<Record<string, readonly string[]>> = {
  "etcdserverpb.KV": ["Range", "RangeStream"],
  "etcdserverpb.Lease": ["LeaseTimeToLive", "LeaseLeases"],
  "etcdserverpb.Cluster": ["MemberList"],
  "etcdserverpb.Maintenance": ["Status", "Hash", "HashKV", "Snapshot"],
  "etcdserverpb.Auth": [
    ...["AuthStatus", "Authenticate", "UserGet", "UserList"],
    ...["RoleGet", "RoleList"],
  ],
  "v3electionpb.Election": ["Leader", "Observe"],
  "grpc.health.v1.Health": ["Check", "Watch", "List"],
};

const special: Readonly<Record<string, ProxiedMethod>> = {
  "/etcdserverpb.Watch/Watch": { kind: "watch" },
  "/etcdserverpb.Lease/LeaseKeepAlive": { kind: "renewals" },
  "/etcdserverpb.KV/Txn": {
    kind: "depends",
    isRead: (message) => isReadTxn(TxnRequest.decode(message)),
  },
  "/etcdserverpb.Maintenance/Alarm": {
    kind: "depends",
    isRead: (message) => AlarmRequest.decode(message).action === AlarmAction.GET,
  },
  "/etcdserverpb.Maintenance/Downgrade": {
    kind: "depends",
    isRead: (message) => DowngradeRequest.decode(message).action === DowngradeAction.VALIDATE,
  },
};

const write: ProxiedMethod = { kind: "write" };
const read: ProxiedMethod = { kind: "read" };

/** Methods that this release does not know count as writes. */
export function methodAt(path: string): ProxiedMethod {
  const known = special[path];
  if (known !== undefined) return known;
  const [, service = "", name = ""] = path.split("/");
  return reads[service]?.includes(name) === true ? read : write;
}

function isReadTxn({ success, failure }: etcdserverpb.TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestTxn }) =>
      requestRange !== undefined || (requestTxn !== undefined && isReadTxn(requestTxn)),
  );
}
