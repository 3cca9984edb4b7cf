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

/** A member as `--initial-cluster` lists it: a name, and all peer URLs given for that name. It has no ID yet. */
export type ListedMember = Pick<ClusterMember, "name" | "peerUrls">;
