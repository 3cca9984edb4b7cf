import type { CallLimit } from "./call-limit.ts";
import { ClientError } from "./client-error.ts";
import { dialSession, type SessionPlan } from "./dial-session.ts";

/**
 * Dials again to learn why an endpoint is unreachable, which the gRPC library does not report. Returns undefined if the
 * endpoint is reachable now, or if the call's limit is reached first.
 */
export async function dialFailure(plan: SessionPlan, limit: CallLimit): Promise<ClientError | undefined> {
  const { session, abandon } = dialSession(plan);
  try {
    const opened = await limit.race(session);
    opened.close();
    return undefined;
  } catch (error) {
    abandon();
    if (limit.error !== undefined) return undefined;
    if (error instanceof ClientError) return error;
    throw error;
  }
}
