/**
 * Runs a call through which a client's request changes the raft node. An exception elsewhere in a request fails only
 * that request. An exception in this call may have left the raft node in an inconsistent state, so it also goes to
 * `failed`, which stops the member.
 */
export function guardRaft<Result>(call: () => Result, failed: (error: unknown) => void): Result {
  try {
    return call();
  } catch (error) {
    failed(error);
    throw error;
  }
}
