// When a failed call is retried, as in clientv3 (etcd: client/v3/retry.go, retry_interceptor.go).
import { etcdErrors } from "../../platform/base/index.ts";
import type { ClientError } from "./client-error.ts";
import { clientLimits } from "./limits.ts";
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

export function shouldRetry(error: ClientError, call: { path: string; endpoints: number }): boolean {
  if (error.isUnsent) return true;
  if (error.isFromLearner && call.endpoints > 1) return true;
  return isRepeatable(call.path) && (error.code === Status.unavailable || error.isFromLearner);
}

const staleTokens: ReadonlySet<string> = new Set([
  etcdErrors.InvalidAuthToken.message,
  etcdErrors.AuthOldRevision.message,
]);

/** The server rejected the call before doing anything, and would accept a new token. */
export function needsNewToken(error: ClientError, hasCredentials: boolean): boolean {
  if (error.message === etcdErrors.UserEmpty.message) return hasCredentials;
  return staleTokens.has(error.message);
}

/** Adds jitter to a pause. `fraction` is a random number from 0 to 1. */
function withJitter(pauseMs: number, fraction: number): number {
  return pauseMs * (1 + clientLimits.jitterFraction * (2 * fraction - 1));
}

/** Returns the pause before an attempt, counted from 0. The client pauses only after each quorum of endpoints. */
export function attemptPauseMs(attempt: number, endpoints: number, fraction: number): number {
  const quorum = Math.floor(endpoints / 2) + 1;
  if (attempt === 0 || attempt % quorum !== 0) return 0;
  return withJitter(clientLimits.attemptPauseMs, fraction);
}

/** Returns the backoff after a round, counted from 0, in which no endpoint accepted a connection. */
export function dialPauseMs(round: number, fraction: number): number {
  const { dialPauseMs: first, dialPauseFactor, dialPauseMsMax } = clientLimits;
  return withJitter(Math.min(first * dialPauseFactor ** round, dialPauseMsMax), fraction);
}
