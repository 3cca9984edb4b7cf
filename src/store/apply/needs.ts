// The permissions that key-value requests need, as upstream members decide them (etcdserver/apply: apply_auth.go).

import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { KeyRange, Need } from "../auth/index.ts";
import type { Lessor } from "../lease/index.ts";
import { allTxns } from "./txn-tree.ts";

type Leases = Pick<Lessor, "keysOf">;

interface Ranged {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

function rangeOf({ key, rangeEnd }: Ranged): KeyRange {
  return { key: key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

export function needOfRange(request: Ranged): Need {
  return { to: "read", ...rangeOf(request) };
}

/** With a lease, also its other keys: a user who may not write them could not revoke it. */
export function needsOfPut(request: etcdserverpb.PutRequest, leases: Leases): Need[] {
  const key = request.key.toString("latin1");
  const needs: Need[] = [{ to: "write", key, end: "" }];
  if (request.lease !== 0n) needs.push(needOfLease(request.lease, leases));
  if (request.prevKv) needs.push({ to: "read", key, end: "" });
  return needs;
}

export function needsOfDeleteRange(request: etcdserverpb.DeleteRangeRequest): Need[] {
  const write: Need = { to: "write", ...rangeOf(request) };
  return request.prevKv ? [write, needOfRange(request)] : [write];
}

/** For both branches, including nested transactions. */
export function needsOfTxn(request: etcdserverpb.TxnRequest, leases: Leases): Need[] {
  const needs: Need[] = [];
  for (const { compare, success, failure } of allTxns(request)) {
    for (const one of compare) needs.push(needOfRange(one));
    for (const { requestRange, requestPut, requestDeleteRange } of [...success, ...failure]) {
      if (requestRange !== undefined) needs.push(needOfRange(requestRange));
      if (requestPut !== undefined) needs.push(...needsOfPut(requestPut, leases));
      if (requestDeleteRange !== undefined) needs.push(...needsOfDeleteRange(requestDeleteRange));
    }
  }
  return needs;
}

export function needOfLease(id: bigint, leases: Leases): Need {
  return { to: "write all", keys: leases.keysOf(id) };
}
