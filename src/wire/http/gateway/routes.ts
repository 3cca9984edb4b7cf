import { type MethodDescriptor, services } from "../../protobuf/index.ts";

const KV = services["etcdserverpb.KV"];
const Watch = services["etcdserverpb.Watch"];
const Lease = services["etcdserverpb.Lease"];
const Cluster = services["etcdserverpb.Cluster"];
const Maintenance = services["etcdserverpb.Maintenance"];
const Auth = services["etcdserverpb.Auth"];
const Lock = services["v3lockpb.Lock"];
const Election = services["v3electionpb.Election"];

/** Methods by path below `/v3/`, from the `google.api.http` options in upstream's .proto files. */
const table = {
  "kv/range": KV.Range,
  "kv/put": KV.Put,
  "kv/deleterange": KV.DeleteRange,
  "kv/txn": KV.Txn,
  "kv/compaction": KV.Compact,
  watch: Watch.Watch,
  "lease/grant": Lease.LeaseGrant,
  "lease/revoke": Lease.LeaseRevoke,
  "kv/lease/revoke": Lease.LeaseRevoke,
  "lease/keepalive": Lease.LeaseKeepAlive,
  "lease/timetolive": Lease.LeaseTimeToLive,
  "kv/lease/timetolive": Lease.LeaseTimeToLive,
  "lease/leases": Lease.LeaseLeases,
  "kv/lease/leases": Lease.LeaseLeases,
  "cluster/member/add": Cluster.MemberAdd,
  "cluster/member/remove": Cluster.MemberRemove,
  "cluster/member/update": Cluster.MemberUpdate,
  "cluster/member/list": Cluster.MemberList,
  "cluster/member/promote": Cluster.MemberPromote,
  "maintenance/alarm": Maintenance.Alarm,
  "maintenance/status": Maintenance.Status,
  "maintenance/defragment": Maintenance.Defragment,
  "maintenance/hash": Maintenance.Hash,
  "maintenance/hashkv": Maintenance.HashKV,
  "maintenance/snapshot": Maintenance.Snapshot,
  "maintenance/transfer-leadership": Maintenance.MoveLeader,
  "maintenance/downgrade": Maintenance.Downgrade,
  "auth/enable": Auth.AuthEnable,
  "auth/disable": Auth.AuthDisable,
  "auth/status": Auth.AuthStatus,
  "auth/authenticate": Auth.Authenticate,
  "auth/user/add": Auth.UserAdd,
  "auth/user/get": Auth.UserGet,
  "auth/user/list": Auth.UserList,
  "auth/user/delete": Auth.UserDelete,
  "auth/user/changepw": Auth.UserChangePassword,
  "auth/user/grant": Auth.UserGrantRole,
  "auth/user/revoke": Auth.UserRevokeRole,
  "auth/role/add": Auth.RoleAdd,
  "auth/role/get": Auth.RoleGet,
  "auth/role/list": Auth.RoleList,
  "auth/role/delete": Auth.RoleDelete,
  "auth/role/grant": Auth.RoleGrantPermission,
  "auth/role/revoke": Auth.RoleRevokePermission,
  "lock/lock": Lock.Lock,
  "lock/unlock": Lock.Unlock,
  "election/campaign": Election.Campaign,
  "election/proclaim": Election.Proclaim,
  "election/leader": Election.Leader,
  "election/observe": Election.Observe,
  "election/resign": Election.Resign,
};

/** Methods by full path. Messages may only be passed to the codec that created them. */
export const routes: ReadonlyMap<string, MethodDescriptor> = new Map(
  Object.entries(table).map(([path, method]) => [`/v3/${path}`, method as unknown as MethodDescriptor]),
);
