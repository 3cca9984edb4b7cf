// The permission that a method needs while authentication is enabled.
import type { Need } from "../../store/auth/index.ts";
import type { MethodDescriptor, services } from "../../wire/protobuf/index.ts";

/**
 * "as asked": the permission depends on the request, so the handler passes the caller to the member, which checks it. A
 * caller without a user may do nothing.
 */
type Access = "open" | "as asked" | Extract<Need["to"], "enter" | "administer">;

type Methods<Service extends keyof typeof services> = {
  readonly [Name in keyof (typeof services)[Service]]: Access;
};

/** A method that is missing here does not compile. */
const access: { readonly [Service in keyof typeof services]: Methods<Service> } = {
  "etcdserverpb.KV": {
    Range: "as asked",
    RangeStream: "as asked",
    Put: "as asked",
    DeleteRange: "as asked",
    Txn: "as asked",
    Compact: "administer",
  },
  "etcdserverpb.Watch": { Watch: "as asked" },
  "etcdserverpb.Lease": {
    LeaseGrant: "as asked",
    LeaseRevoke: "as asked",
    LeaseKeepAlive: "as asked",
    LeaseTimeToLive: "as asked",
    LeaseLeases: "as asked",
  },
  "etcdserverpb.Cluster": {
    MemberAdd: "administer",
    MemberRemove: "administer",
    MemberUpdate: "administer",
    MemberList: "enter",
    MemberPromote: "administer",
  },
  "etcdserverpb.Maintenance": {
    Alarm: "as asked",
    Status: "enter",
    Defragment: "administer",
    Hash: "administer",
    HashKV: "administer",
    Snapshot: "administer",
    MoveLeader: "administer",
    Downgrade: "administer",
  },
  "etcdserverpb.Auth": {
    AuthEnable: "as asked",
    AuthDisable: "as asked",
    AuthStatus: "open",
    Authenticate: "open",
    UserAdd: "as asked",
    UserGet: "as asked",
    UserList: "as asked",
    UserDelete: "as asked",
    UserChangePassword: "as asked",
    UserGrantRole: "as asked",
    UserRevokeRole: "as asked",
    RoleAdd: "as asked",
    RoleGet: "as asked",
    RoleList: "as asked",
    RoleDelete: "as asked",
    RoleGrantPermission: "as asked",
    RoleRevokePermission: "as asked",
  },
  "v3lockpb.Lock": { Lock: "as asked", Unlock: "as asked" },
  "v3electionpb.Election": {
    Campaign: "as asked",
    Proclaim: "as asked",
    Leader: "as asked",
    Observe: "as asked",
    Resign: "as asked",
  },
  "grpc.health.v1.Health": { Check: "open", List: "open", Watch: "open" },
};

const needs = new Map<string, Need | undefined>();
for (const [service, methods] of Object.entries(access)) {
  for (const [name, to] of Object.entries(methods)) {
    const isDecidedLater = to === "open" || to === "as asked";
    needs.set(`/${service}/${name}`, isDecidedLater ? undefined : { to });
  }
}

/** undefined if the method is open or its handler checks permissions. */
export function requiredPermission({ path }: Pick<MethodDescriptor, "path">): Need | undefined {
  return needs.get(path);
}
