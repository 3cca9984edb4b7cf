export type { ClusterMember } from "../../platform/base/index.ts";
export {
  attributesRequest,
  decodeClusterRequest,
  decodeV2Request,
  encodeClusterChange,
  encodeV2Change,
  type PublishedChange,
  versionRequest,
} from "./cluster-change-codec.ts";
export {
  isDowngraded,
  type MemberVersion,
  nextClusterVersion,
  toStorageVersion,
} from "./cluster-version.ts";
export { decodeConfChange, encodeConfChange } from "./conf-change-codec.ts";
export {
  allMembersSupport,
  checkDowngrade,
  checkDowngradeCancel,
  type DowngradeView,
  hasReachedTarget,
} from "./downgrade.ts";
export { initialMembers } from "./initial-members.ts";
export { isLearnerReady } from "./learner-readiness.ts";
export { descendFrom, encodeLineage, findLineage, type Lineage, lineageKey } from "./lineage.ts";
export { computeClusterId, computeMemberId, type Sha1 } from "./member-id.ts";
export { decodeMember, decodeMembers, encodeMembers, MembershipFormatError } from "./member-json.ts";
export type { ClusterChange, ConfigurationChange, Downgrade } from "./membership-change.ts";
export { loadMembership, MembershipStore, type WriteListener } from "./membership-store.ts";
export { checkOwnVersion } from "./own-version.ts";
export { arePeerUrls, parsePeerUrls } from "./peer-urls.ts";
export {
  checkAddition,
  checkPromotion,
  checkRemoval,
  healthIntervalMs,
  type ReachableMembers,
} from "./strict-reconfig.ts";
export { encodeV2Cluster, encodeV2State } from "./v2-state.ts";
export { decodeV2State, type V2State } from "./v2-state-reader.ts";
export { checkNotLastVoter } from "./validate-change.ts";
export {
  compareMinors,
  formatMinorVersion,
  hasV34Members,
  isNewer,
  isVersionDecided,
  parseVersion,
  toClusterVersion,
  type Version,
} from "./version.ts";
