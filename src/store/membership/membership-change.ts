import type { ClusterMember } from "../../platform/base/index.ts";
import type { Attributes } from "./member-json.ts";

/** Changes of members and their voting rights: through raft, one at a time. */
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
       * Whether it is a learner already. Without this, upstream members treat a learner as a voter from then on; as all
       * members must agree, so does the appliance.
       */
      readonly isLearner: boolean;
    };

/** Other replicated changes of the cluster. */
export type ClusterChange =
  /** A member publishes its attributes. */
  | { readonly kind: "attributes"; readonly id: bigint; readonly attributes: Attributes }
  /** `3.5.0`: the version that all members understand. */
  | { readonly kind: "version"; readonly version: string }
  | { readonly kind: "downgrade"; readonly downgrade: Downgrade };

export interface Downgrade {
  readonly enabled: boolean;
  /** `3.4.0`; empty while not enabled. */
  readonly targetVersion: string;
}
