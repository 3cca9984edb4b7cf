// The permission that a method needs while authentication is enabled.
import type { RequiredPermission } from "../../store/auth/index.ts";
import type { MethodDescriptor, services } from "../../wire/protobuf/index.ts";

/**
 * "per request": the permission depends on the request, so the handler passes the caller to the member, which checks
 * it. A caller without a user may do nothing.
 */
type Access = "open" | "per request" | Extract<RequiredPermission["to"], "enter" | "administer">;

type Methods<Service extends keyof typeof services> = {
  readonly [Name in keyof (typeof services)[Service]]: Access;
};

/** The type requires an entry for every method, so a new method cannot be left without an access rule. */
const access: { readonly [Service in keyof typeof services]: Methods<Service> } = {
  "etcdserverpb.KV": {
    Range: "per request",
    RangeStream: "per request",
    Put: "per request",
    DeleteRange: "per request",
    Txn: "per request",
    Compact: "administer",
  },
  "etcdserverpb.Watch": { Watch: "per request" },
  "etcdserverpb.Lease": {
    LeaseGrant: "per request",
    LeaseRevoke: "per request",
    LeaseKeepAlive: "per request",
    LeaseTimeToLive: "per request",
    LeaseLeases: "per request",
  },
  "etcdserverpb.Cluster": {
    MemberAdd: "administer",
    MemberRemove: "administer",
    MemberUpdate: "administer",
    MemberList: "enter",
    MemberPromote: "administer",
  },
  "etcdserverpb.Maintenance": {
    Alarm: "per request",
    Status: "enter",
    Defragment: "administer",
    Hash: "administer",
    HashKV: "administer",
    Snapshot: "administer",
    MoveLeader: "administer",
    Downgrade: "administer",
  },
  "etcdserverpb.Auth": {
    AuthEnable: "per request",
    AuthDisable: "per request",
    AuthStatus: "open",
    Authenticate: "open",
    UserAdd: "per request",
    UserGet: "per request",
    UserList: "per request",
    UserDelete: "per request",
    UserChangePassword: "per request",
    UserGrantRole: "per request",
    UserRevokeRole: "per request",
    RoleAdd: "per request",
    RoleGet: "per request",
    RoleList: "per request",
    RoleDelete: "per request",
    RoleGrantPermission: "per request",
    RoleRevokePermission: "per request",
  },
  "v3lockpb.Lock": { Lock: "per request", Unlock: "per request" },
  "v3electionpb.Election": {
    Campaign: "per request",
    Proclaim: "per request",
    Leader: "per request",
    Observe: "per request",
    Resign: "per request",
  },
  "grpc.health.v1.Health": { Check: "open", List: "open", Watch: "open" },
};

const needs = new Map<string, RequiredPermission | undefined>();
for (const [service, methods] of Object.entries(access)) {
  for (const [name, to] of Object.entries(methods)) {
    const isDecidedLater = to === "open" || to === "per request";
    needs.set(`/${service}/${name}`, isDecidedLater ? undefined : { to });
  }
}

/** Returns undefined if the method is open to everyone, or if its handler checks the permissions. */
export function requiredPermission({ path }: Pick<MethodDescriptor, "path">): RequiredPermission | undefined {
  return needs.get(path);
}
