import { assert } from "../../platform/base/index.ts";

/** Maximum TTL that can be requested (etcd: MaxLeaseTTL), about 285 years. */
export const leaseTtlSecondsMax = 9_000_000_000;

/** Maximum number of leases that `expired` returns at once (etcd: leaseRevokeRate / 2 each 500 ms). */
export const expiredPerPassMax = 500;

/**
 * A lease returned by `expired` and not revoked within this time is returned again (etcd:
 * defaultExpiredleaseRetryInterval).
 */
export const expiredRetryMs = 3_000;

/**
 * Maximum number of leases that may expire within any second after a change of leader (etcd: 3/4 of leaseRevokeRate).
 */
export const expiriesPerSecondMax = 750;

/** Number of leases that a new leader assigns deadlines to per step: about 2 ms of work. */
export const startStepLeases = 2_000;

/** Time between two checkpoints of a lease (etcd: defaultLeaseCheckpointInterval). */
export const checkpointIntervalMsDefault = 5 * 60 * 1_000;

/** Maximum number of leases in one checkpoint request (etcd: maxLeaseCheckpointBatchSize). */
export const checkpointsPerRequestMax = 1_000;

assert(leaseTtlSecondsMax * 1_000 < Number.MAX_SAFE_INTEGER / 2, "deadlines are exact");
