import type { Cause } from "./explain-revisions.ts";
import type { ClusterHistory, OperationRecord, RevisionRecord } from "./records.ts";
import { describe, type Violation } from "./violation.ts";

/** Members' clocks may run this much faster than the clients'. */
const toleranceDefault = { share: 0.01, ms: 0 };

/** No lease expires before the time that its client was promised, and none is renewed once it is gone. */
export function checkLeases(
  { operations, leaseTolerance = toleranceDefault }: ClusterHistory,
  { causes, violations }: { readonly causes: ReadonlyMap<RevisionRecord, Cause>; readonly violations: Violation[] },
): void {
  const byLease = new Map<bigint, OperationRecord[]>();
  for (const operation of operations) {
    const { request } = operation;
    if (!("lease" in request) || request.kind === "put") continue;
    const others = byLease.get(request.lease);
    if (others === undefined) byLease.set(request.lease, [operation]);
    else others.push(operation);
  }
  /** How long the lease must last, by everything promised until `timeMs`. */
  const promisedMs = (lease: bigint, timeMs: number): number => {
    let untilMs = 0;
    for (const { outcome, invokedMs, returnedMs } of byLease.get(lease) ?? []) {
      if (outcome.kind !== "ok" || returnedMs >= timeMs) continue;
      const timeLeftMs = (outcome.ttlSeconds ?? 0) * 1_000 * (1 - leaseTolerance.share);
      untilMs = Math.max(untilMs, invokedMs + timeLeftMs - leaseTolerance.ms);
    }
    return untilMs;
  };
  for (const [{ revision, seenMs }, cause] of causes) {
    if (!("expired" in cause)) continue;
    const untilMs = promisedMs(cause.expired, seenMs);
    if (seenMs >= untilMs) continue;
    const lease = cause.expired.toString(16);
    const detail = `lease ${lease} took its keys at revision ${revision}, seen at ${seenMs}: promised until ${untilMs}`;
    violations.push({ rule: "leases last", detail });
  }
  const expiredMs = new Map<bigint, number>();
  for (const [{ seenMs }, cause] of causes) if ("expired" in cause) expiredMs.set(cause.expired, seenMs);
  for (const [lease, own] of byLease) {
    checkRenewals(own, { expiredMs: expiredMs.get(lease) ?? Number.POSITIVE_INFINITY, violations });
    const revokedMs = Math.min(
      ...own.filter(({ request }) => request.kind === "revoke").map(({ invokedMs }) => invokedMs),
    );
    for (const operation of own) {
      const { request, outcome, returnedMs } = operation;
      const isGone = request.kind === "keepAlive" && outcome.kind === "ok" && outcome.ttlSeconds === 0;
      if (!isGone || revokedMs < returnedMs) continue;
      const untilMs = promisedMs(lease, operation.invokedMs);
      if (returnedMs >= untilMs) continue;
      const detail = `${describe(operation)}: the lease is gone, but was promised until ${untilMs}`;
      violations.push({ rule: "leases last", detail });
    }
  }
}

/**
 * A lease is gone once its revocation is acknowledged, a renewal has returned no TTL, or its keys were seen to expire.
 * Clients grant each ID only once, and renew it only after the grant was acknowledged.
 */
function checkRenewals(
  operations: readonly OperationRecord[],
  { expiredMs, violations }: { readonly expiredMs: number; readonly violations: Violation[] },
): void {
  let goneMs = expiredMs;
  for (const { request, outcome, returnedMs } of operations) {
    if (outcome.kind !== "ok") continue;
    const isGone = request.kind === "revoke" || (request.kind === "keepAlive" && outcome.ttlSeconds === 0);
    if (isGone) goneMs = Math.min(goneMs, returnedMs);
  }
  for (const operation of operations) {
    const { request, outcome, invokedMs } = operation;
    const isRenewed = request.kind === "keepAlive" && outcome.kind === "ok" && outcome.ttlSeconds !== 0;
    if (!isRenewed || invokedMs < goneMs) continue;
    const detail = `${describe(operation)}: the lease was renewed, but was known to be gone at ${goneMs}`;
    violations.push({ rule: "revoked leases are not renewed", detail });
  }
}
