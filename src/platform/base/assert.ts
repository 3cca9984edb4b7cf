/**
 * An InvariantError indicates a bug in the appliance. It fails the request in which it occurs. In raft, apply or
 * background work, it stops the member. Input from a client, a peer or a disk must never trigger it, and gets an
 * ordinary error instead. Assertions are always enabled: their messages are constant, so one that holds costs only a
 * branch.
 */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new InvariantError(invariant);
}

/** Marks a branch that no value of a union can reach, so that the compiler checks that all cases are handled. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable value: ${String(value)}`);
}
