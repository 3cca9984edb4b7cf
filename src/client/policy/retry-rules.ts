// When a failed call is retried, as in clientv3 (etcd: client/v3/retry.go, retry_interceptor.go).
import { etcdErrors } from "../../platform/base/index.ts";
import type { ClientError } from "./client-error.ts";
import { policyLimits } from "./limits.ts";
import { Status } from "./status.ts";

/**
 * Methods that may be retried even if a server has already executed them. Most only read. The others never write a key
 * twice: a lease granted twice expires unless it is renewed (with the caller's own ID, the second grant is rejected), a
 * revoked lease is not found, and setting an alarm or moving the leader is idempotent.
 */
const repeatable: ReadonlySet<string> = new Set([
  "/etcdserverpb.KV/Range",
  "/etcdserverpb.Lease/LeaseTimeToLive",
  "/etcdserverpb.Lease/LeaseLeases",
  "/etcdserverpb.Lease/LeaseGrant",
  "/etcdserverpb.Lease/LeaseRevoke",
  "/etcdserverpb.Lease/LeaseKeepAlive",
  "/etcdserverpb.Cluster/MemberList",
  "/etcdserverpb.Maintenance/Alarm",
  "/etcdserverpb.Maintenance/Status",
  "/etcdserverpb.Maintenance/Hash",
  "/etcdserverpb.Maintenance/HashKV",
  "/etcdserverpb.Maintenance/MoveLeader",
  "/etcdserverpb.Maintenance/Snapshot",
  "/etcdserverpb.Auth/Authenticate",
  "/etcdserverpb.Auth/AuthStatus",
  "/etcdserverpb.Auth/UserList",
  "/etcdserverpb.Auth/UserGet",
  "/etcdserverpb.Auth/RoleGet",
  "/etcdserverpb.Auth/RoleList",
]);

/** Whether a method may be retried when the outcome of an attempt is unknown. */
export function isRepeatable(path: string): boolean {
  return repeatable.has(path);
}

/**
 * What happens to a call whose member has stalled while another one makes progress.
 * - `move`: it is cancelled, and repeated at the other member.
 * - `fail`: it ends after a grace period, with an unknown outcome.
 * - `wait`: it continues until its own timeout.
 */
export type StallAction = "move" | "fail" | "wait";

export function chooseStallAction(
  path: string,
  { failsOnStall = false }: { readonly failsOnStall?: boolean },
): StallAction {
  // Maintenance concerns one member, and may itself be what stalls it.
  if (path.startsWith("/etcdserverpb.Maintenance/") || path === "/etcdserverpb.KV/Compact") return "wait";
  if (isRepeatable(path)) return "move";
  return failsOnStall ? "fail" : "wait";
}

export function shouldRetry(error: ClientError, call: { path: string; endpoints: number }): boolean {
  if (error.isUnsent) return true;
  if (error.isFromLearner && call.endpoints > 1) return true;
  return isRepeatable(call.path) && (error.code === Status.unavailable || error.isFromLearner);
}

/** Whether the error comes from the state of the cluster or the network, so that a long-lived operation tries again. */
export function isOutage(error: ClientError): boolean {
  return (
    error.isTransient || error.code === Status.internal || error.message === etcdErrors.RequestTooManyRequests.message
  );
}

export function isLeaderless(error: ClientError): boolean {
  return error.message === etcdErrors.NoLeader.message;
}

/** Whether the server would accept a new token. The reason for cancelling a watch has the message inside other text. */
export function isStaleToken(reason: string): boolean {
  return reason.includes(etcdErrors.InvalidAuthToken.message) || reason.includes(etcdErrors.AuthOldRevision.message);
}

/**
 * Returns the pause after this many failures in a row. `fraction` is random from 0 to 1, and takes up to half of it
 * off, so that the clients of a restarted cluster spread out.
 */
export function backoffMs(failures: number, fraction: number): number {
  if (failures === 0) return 0;
  return Math.min(policyLimits.backoffMs * 2 ** (failures - 1), policyLimits.backoffMsMax) * (1 - fraction / 2);
}

/** Returns the pause before an attempt, counted from 0. The client pauses only after each quorum of endpoints. */
export function attemptPauseMs(attempt: number, endpoints: number, fraction: number): number {
  const quorum = Math.floor(endpoints / 2) + 1;
  if (attempt === 0 || attempt % quorum !== 0) return 0;
  return policyLimits.backoffMs * (0.9 + fraction / 5);
}

/** Upstream before 3.5.13 can report progress ahead of the events that it claims to cover. */
export function hasOrderedProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  return major > 3 || (major === 3 && (minor > 5 || (minor === 5 && patch >= 13)));
}
