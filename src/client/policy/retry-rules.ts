// When a failed call is retried, by clients and by proxies (etcd: client/v3/retry_interceptor.go).
import { etcdErrors } from "../../platform/base/index.ts";
import type { ClientError } from "./client-error.ts";
import { policyLimits } from "./limits.ts";
import { effectOf, type MethodEffect } from "./methods.ts";
import { Status } from "./status.ts";

interface FailedCall {
  /**
   * - `unprocessed`: no member has executed the request.
   * - `unavailable`: the member was lost or cannot serve, and the outcome is unknown.
   * - `final`: another attempt would fail in the same way.
   */
  readonly failure: "unprocessed" | "unavailable" | "final";
  /** A proxy makes the call for its client. */
  readonly isRelayed: boolean;
  /** The caller has already got a part of the response. */
  readonly hasResponse?: boolean;
  /** The encoded request, if it is known. */
  readonly request?: Buffer | undefined;
}

/** Whether a call may be sent again. Its caller limits the number of attempts. */
export function decideRetry(method: MethodEffect, { failure, isRelayed, hasResponse, request }: FailedCall): boolean {
  if (hasResponse === true || failure === "final") return false;
  if (failure === "unprocessed" || (method.kind !== "write" && method.kind !== "depends")) return true;
  if (method.isIdempotent === true && !isRelayed) return true;
  return request !== undefined && method.isHarmless?.(request) === true;
}

/** Whether a client retries any request of this method when the outcome of an attempt is unknown. */
export function isRepeatable(path: string): boolean {
  return decideRetry(effectOf(path), { failure: "unavailable", isRelayed: false });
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

/** Applies `decideRetry` to the error of a client's own call. */
export function shouldRetry(
  error: ClientError,
  call: { path: string; endpoints: number; request?: Buffer | undefined },
): boolean {
  const isUnprocessed = error.isUnsent || (error.isFromLearner && call.endpoints > 1);
  const isUnavailable = error.code === Status.unavailable || error.isFromLearner;
  const failure = isUnprocessed ? "unprocessed" : isUnavailable ? "unavailable" : "final";
  return decideRetry(effectOf(call.path), { failure, isRelayed: false, request: call.request });
}

/** Whether the error comes from the state of the cluster or the network, so that a long-lived operation tries again. */
export function isOutage(error: ClientError): boolean {
  return (
    error.isTransient || error.code === Status.internal || error.message === etcdErrors.RequestTooManyRequests.message
  );
}

/** Like `isOutage`, for requests that store nothing. Only their login can fail for space, while a disk is full. */
export function isStreamOutage(error: ClientError): boolean {
  return isOutage(error) || error.message === etcdErrors.NoSpace.message;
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
