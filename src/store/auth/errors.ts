import type { EtcdErrorKind } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { isGrantable, keyRangeOf } from "./key-ranges.ts";

type Changes = Partial<Pick<etcdserverpb.InternalRaftRequest, "authRoleAdd" | "authRoleGrantPermission">>;

/**
 * Why a change is invalid, whatever users and roles exist. Members of upstream etcd 3.4 apply it nevertheless, or
 * crash, so it must not get into the log.
 */
export function mistakeIn({ authRoleAdd, authRoleGrantPermission }: Changes): EtcdErrorKind | undefined {
  if (authRoleAdd?.name === "") return "RoleEmpty";
  if (authRoleGrantPermission === undefined) return undefined;
  const { perm } = authRoleGrantPermission;
  if (perm === undefined) return "PermissionNotGiven";
  return isGrantable(keyRangeOf(perm)) ? undefined : "InvalidAuthMgmt";
}
