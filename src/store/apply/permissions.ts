// The permissions that key-value requests need, as upstream members decide them (etcdserver/apply: apply_auth.go).

import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { KeyRange, RequiredPermission } from "../auth/index.ts";
import type { Lessor } from "../lease/index.ts";
import { allTxns } from "./txn-tree.ts";

type Leases = Pick<Lessor, "keysOf">;

interface Ranged {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

function toKeyRange({ key, rangeEnd }: Ranged): KeyRange {
  return { key: key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

export function permissionForRange(request: Ranged): RequiredPermission {
  return { to: "read", ...toKeyRange(request) };
}

/** A put with a lease also needs write permission for all keys of that lease, as revoking the lease does. */
export function permissionsForPut(request: etcdserverpb.PutRequest, leases: Leases): RequiredPermission[] {
  const key = request.key.toString("latin1");
  const permissions: RequiredPermission[] = [{ to: "write", key, end: "" }];
  if (request.lease !== 0n) permissions.push(permissionForLease(request.lease, leases));
  if (request.prevKv) permissions.push({ to: "read", key, end: "" });
  return permissions;
}

export function permissionsForDeleteRange(request: etcdserverpb.DeleteRangeRequest): RequiredPermission[] {
  const write: RequiredPermission = { to: "write", ...toKeyRange(request) };
  return request.prevKv ? [write, permissionForRange(request)] : [write];
}

/** Returns the permissions for the comparisons and both branches, including those of nested transactions. */
export function permissionsForTxn(request: etcdserverpb.TxnRequest, leases: Leases): RequiredPermission[] {
  const permissions: RequiredPermission[] = [];
  for (const { compare, success, failure } of allTxns(request)) {
    for (const one of compare) permissions.push(permissionForRange(one));
    for (const { requestRange, requestPut, requestDeleteRange } of [...success, ...failure]) {
      if (requestRange !== undefined) permissions.push(permissionForRange(requestRange));
      if (requestPut !== undefined) permissions.push(...permissionsForPut(requestPut, leases));
      if (requestDeleteRange !== undefined) permissions.push(...permissionsForDeleteRange(requestDeleteRange));
    }
  }
  return permissions;
}

export function permissionForLease(id: bigint, leases: Leases): RequiredPermission {
  return { to: "write all", keys: leases.keysOf(id) };
}
