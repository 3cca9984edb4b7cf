import type { EtcdErrorKind } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { isGrantable, toKeyRange } from "./key-ranges.ts";

type Changes = Partial<Pick<etcdserverpb.InternalRaftRequest, "authRoleAdd" | "authRoleGrantPermission">>;

/**
 * Validates a change independently of which users and roles exist, and returns the error, if any. Upstream etcd 3.4
 * members apply an invalid change anyway, or crash, so it must not reach the log.
 */
export function validateAuthChange({ authRoleAdd, authRoleGrantPermission }: Changes): EtcdErrorKind | undefined {
  if (authRoleAdd?.name === "") return "RoleEmpty";
  if (authRoleGrantPermission === undefined) return undefined;
  const { perm } = authRoleGrantPermission;
  if (perm === undefined) return "PermissionNotGiven";
  return isGrantable(toKeyRange(perm)) ? undefined : "InvalidAuthMgmt";
}
