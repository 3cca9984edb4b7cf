// Decides whether members have the same data, for repairs, backups, rolling restarts and doctor.

/** The hash of a member's keys at some revision. */
export interface DataHash {
  readonly value: number;
  readonly compactRevision: number;
}

/** Hashes of one revision are comparable only if their compact revisions are equal. */
export function compareHashes(a: DataHash | undefined, b: DataHash | undefined): "same" | "different" | "unknown" {
  if (a === undefined || a.compactRevision !== b?.compactRevision) return "unknown";
  return a.value === b.value ? "same" : "different";
}

interface HashVerdict<T> {
  /** The members that share their hash with a quorum of voters; empty if there is no such hash. */
  readonly majority: readonly T[];
  /** The members that differ from the majority or, without one, from any other member. */
  readonly differing: readonly T[];
  /** Whether all members could be compared with each other. */
  readonly isComplete: boolean;
}

export function judgeHashes<T extends { readonly hash?: DataHash | undefined; readonly isLearner?: boolean }>(
  members: readonly T[],
  quorum: number,
): HashVerdict<T> {
  const groups = members.map((one) => members.filter(({ hash }) => compareHashes(one.hash, hash) === "same"));
  const majority = groups.find((group) => group.filter(({ isLearner }) => !isLearner).length >= quorum) ?? [];
  const reference = majority.length > 0 ? majority : members;
  return {
    majority,
    differing: members.filter((one) => reference.some(({ hash }) => compareHashes(one.hash, hash) === "different")),
    isComplete: members.every(({ hash }) => compareHashes(hash, members[0]!.hash) !== "unknown"),
  };
}
