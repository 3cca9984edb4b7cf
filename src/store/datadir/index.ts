export { type CopiedLog, copyLog, isUsersV2Request } from "./copied-log.ts";
export {
  DataInUseError,
  findDataOwner,
  type MemberTools,
  memberTools,
  rejectLinksIn,
  stoppedMembers,
  acquireDataDir,
  waitForDataDir,
} from "./data-dir.ts";
export { exportMember, writeStoreFile } from "./export-member.ts";
export {
  describeUpstreamData,
  importInPlace,
  importMember,
  MemberHasRunError,
  looksJustRestored,
  type MemberImport,
  type MovedMember,
  importAdvice,
} from "./import-member.ts";
export { copyDatabases, exists, isVacant, unfinishedPath } from "./new-directory.ts";
export { openSnapshot, type TestRestore, testRestore } from "./open-snapshot.ts";
export {
  type Point,
  type RecordedRevision,
  type RestoredPoint,
  readPoint,
  readSnapshotFacts,
  restorePoint,
} from "./point-restore.ts";
export { firstMembers, parseFirstMembers, restoreAsOwner } from "./restore-member.ts";
export { checkHash, hashOfFile, type StoreStatus, statusOf } from "./store-file.ts";
export { isWrittenSinceRestore } from "./written-since-restore.ts";
