export {
  type DeleteRangeResult,
  decodePayload,
  hasFilter,
  type OperationResult,
  type PutResult,
  type RangeResult,
  type StoredPayloads,
  sizeOfField,
  type TxnResult,
} from "../../store/apply/index.ts";
export { isNewer, isVersionDecided } from "../../store/membership/index.ts";
export { heldStepBytes, type Payload } from "../../store/mvcc/index.ts";
export { type LargeOutput, type LargeRevision, sizeOfWatcher, watchedRange } from "../../store/watch/index.ts";
export type { Member } from "./member/member.ts";
export type { MemberKv } from "./member/member-kv.ts";
export type { ClusterMember } from "./membership/cluster.ts";
export { startMember } from "./open/start-member.ts";
export type { Credentials } from "./options/credentials.ts";
export { clientSnapshotsMax, grpcOverheadBytes } from "./options/limits.ts";
export type {
  MemberDeps,
  MemberDirs,
  MemberIdentity,
  MemberPlace,
} from "./options/member-deps.ts";
export type { JoinedCluster, MemberOptions } from "./options/member-options.ts";
export { noPeers } from "./peers/no-peers.ts";
export { type DataFault, isStoreDamage, RepairNeededError } from "./repair/data-fault.ts";
export { previewRestart, previewStart } from "./repair/preview-start.ts";
export { Repair } from "./repair/repair.ts";
export type { RepairSources } from "./repair/survey.ts";
export type { RunningMember } from "./runtime/member-runtime.ts";
export { type KeyDoubt, type SalvageReport, salvage } from "./salvage/salvage.ts";
export type { ClientSnapshot } from "./snapshots/client-snapshots.ts";
export { replayEntries } from "./state-machine/replay.ts";
