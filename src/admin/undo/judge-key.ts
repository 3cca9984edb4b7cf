// Decides what happens to one key when an earlier state is written back. `etcdctl undo` and the console's page share
// this file, so it imports nothing. Bytes are strings with one character per byte.

export interface KeyState {
  readonly value: string;
  /** The lease ID in decimal, or "0" if the key has no lease. */
  readonly lease: string;
}

export type Verdict =
  | "same"
  | "add"
  | "change"
  | "delete"
  /** The key has been written since, and must not be overwritten. */
  | "kept"
  /** The key's lease has ended. Without it, the key would stay for ever, although its owner is gone. */
  | "expired";

export interface Rules {
  /** Whether a key that exists may be changed or deleted. */
  readonly overwrites: boolean;
  readonly endedLeases: ReadonlySet<string>;
}

/** An undefined state means that the key does not exist. */
export function judgeKey(wanted: KeyState | undefined, now: KeyState | undefined, rules: Rules): Verdict {
  if (wanted?.value === now?.value && wanted?.lease === now?.lease) return "same";
  if (now !== undefined && !rules.overwrites) return "kept";
  if (wanted === undefined) return "delete";
  if (rules.endedLeases.has(wanted.lease)) return "expired";
  return now === undefined ? "add" : "change";
}

const queriesAtOnce = 100;

export async function findEndedLeases(
  leases: readonly string[],
  exists: (lease: string) => Promise<boolean>,
): Promise<Set<string>> {
  const ended = new Set<string>();
  const distinct = [...new Set(leases)].filter((lease) => lease !== "0");
  for (let at = 0; at < distinct.length; at += queriesAtOnce) {
    const some = distinct.slice(at, at + queriesAtOnce);
    await Promise.all(some.map(async (lease) => (await exists(lease)) || ended.add(lease)));
  }
  return ended;
}
