import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { inKeyTxn } from "./key-txn.ts";
import type { KeySpace } from "./replicated-state.ts";
import { begin, type Unfinished } from "./steps.ts";

export interface LeaseGranted {
  readonly id: bigint;
  readonly ttl: bigint;
}

export function grantLease({ lessor, metrics }: KeySpace, request: etcdserverpb.LeaseGrantRequest): LeaseGranted {
  const granted = lessor.grant(request.id, request.ttl);
  metrics.etcd_debugging_lease_granted_total.inc();
  metrics.etcd_debugging_lease_ttl_total.observe(Number(granted.ttl));
  return granted;
}

/** Deletes the lease's keys in one revision, in key order. Returns the store's revision after it. */
export function revokeLease(space: KeySpace, request: etcdserverpb.LeaseRevokeRequest): number | Unfinished<number> {
  const keys = space.lessor.revoke(request.id);
  space.metrics.etcd_debugging_lease_revoked_total.inc();
  return begin(inKeyTxn(space, { hasClient: false }, (txn) => txn.deleteKeys(keys)));
}
