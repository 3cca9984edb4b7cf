import type { CallOptions, Metadata as Pairs } from "../../../client/light/index.ts";
import type { Metadata, ServerCall } from "../../../wire/grpc/index.ts";

/** The metadata keys that identify a user to members. */
const credentialNames = ["token", "authorization"];

/** A caller's identity. Calls from different callers never share state. */
export interface Caller {
  /** This key is equal for calls with the same credentials. */
  readonly key: string;
  readonly metadata: Pairs;
  /** A member without a leader must reject the call. */
  readonly requiresLeader: boolean;
}

const anybody: Caller = { key: "", metadata: [], requiresLeader: false };

export function parseCaller(metadata: Metadata): Caller {
  const requiresLeader = metadata.get("hasleader") === "true";
  const pairs = credentialNames.flatMap((name) => {
    const value = metadata.get(name);
    return value === undefined || value === "" ? [] : [[name, value] as const];
  });
  if (pairs.length === 0 && !requiresLeader) return anybody;
  return { key: JSON.stringify(pairs), metadata: pairs, requiresLeader };
}

/** The client's credentials, deadline and cancellation, for the call to the cluster. */
export function buildCallOptions(call: ServerCall, nowMs: number): CallOptions {
  const { metadata, requiresLeader } = parseCaller(call.metadata);
  return {
    metadata,
    requiresLeader,
    signal: call.signal(),
    ...(call.deadlineMs !== undefined && { timeoutMs: call.deadlineMs - nowMs }),
  };
}
