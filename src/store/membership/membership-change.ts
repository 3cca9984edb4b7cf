import type { ClusterMember } from "../../platform/base/index.ts";
import type { Attributes } from "./member-json.ts";

/** A change to the members or their voting rights. Raft processes such changes one at a time. */
export type ConfigurationChange =
  | {
      readonly kind: "add";
      readonly member: ClusterMember;
      /**
       * The proposer's `--max-learners`, so that all appliances make the same decision. Absent in the entries of
       * upstream members.
       */
      readonly learnersMax?: number;
    }
  /** The learner becomes a voter. */
  | { readonly kind: "promote"; readonly id: bigint }
  | { readonly kind: "remove"; readonly id: bigint }
  | {
      readonly kind: "update";
      readonly id: bigint;
      readonly peerUrls: readonly string[];
      /**
       * Whether the member is currently a learner. If an update omits this, upstream members record the learner as a
       * voter. The appliance does the same, because all members must agree.
       */
      readonly isLearner: boolean;
    };

/** Other replicated changes of the cluster. */
export type ClusterChange =
  /** A member publishes its attributes. */
  | { readonly kind: "attributes"; readonly id: bigint; readonly attributes: Attributes }
  /** Sets the cluster version, such as `3.5.0`, which is the version that all members understand. */
  | { readonly kind: "version"; readonly version: string }
  | { readonly kind: "downgrade"; readonly downgrade: Downgrade };

export interface Downgrade {
  readonly enabled: boolean;
  /** The version to downgrade to, such as `3.4.0`. It is empty while no downgrade is enabled. */
  readonly targetVersion: string;
}
