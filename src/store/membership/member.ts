/** A cluster member, as stored by every member. */
export interface ClusterMember {
  /** Unsigned, 64 bits, never 0. */
  readonly id: bigint;
  /** Empty until the member has started and published its attributes. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

export function byId(a: ClusterMember, b: ClusterMember): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}

/** It has published its name, so it has run at least once. */
export function isStarted(member: ClusterMember): boolean {
  return member.name !== "";
}
