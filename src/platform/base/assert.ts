/**
 * A bug in the appliance. It fails the request in which it occurs; in raft, apply or background work it stops the
 * member. Always on; the message is constant, so a passing call costs one branch. Nothing that a client, a peer or a
 * disk can send may trigger it: such input gets an error.
 */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new InvariantError(invariant);
}

/** For the branch that no value of a union can reach. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable value: ${String(value)}`);
}
