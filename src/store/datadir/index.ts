export { clearMember, hasMemberData, isSoleFounder, readMemberIds } from "./clear-member.ts";
export { cloneMember } from "./clone-member.ts";
export { type CopiedLog, copyLog, isUsersV2Request } from "./copied-log.ts";
export {
  acquireDataDir,
  type DataDirWait,
  DataInUseError,
  findDataOwner,
  isFileLocked,
  type MemberTools,
  memberTools,
  rejectLinksIn,
  stoppedMembers,
  waitForDataDir,
  withStoppedMember,
} from "./data-dir.ts";
export { exportMember, lockExportSource, writeStoreFile } from "./export-member.ts";
export { type ImportedMember, importAsOwner } from "./import-as-owner.ts";
export {
  checkImportSource,
  describeUpstreamData,
  findTooOldVersion,
  importAdvice,
  importInPlace,
  importMember,
  looksJustRestored,
  MemberHasRunError,
  type MemberImport,
  type MovedMember,
} from "./import-member.ts";
export { copyDatabases, exists, isVacant, unfinishedPath } from "./new-directory.ts";
export { openSnapshot, type TestRestore, testRestore } from "./open-snapshot.ts";
export { computeOrigin, hasOrigin } from "./origin.ts";
export {
  type Point,
  type RecordedRevision,
  type RestoredPoint,
  readPoint,
  readSnapshotFacts,
  restorePoint,
} from "./point-restore.ts";
export { replaceMember, resumeReplacement } from "./replace-member.ts";
export { firstMembers, parseFirstMembers, restoreAsOwner } from "./restore-member.ts";
export { type AuthState, readSnapshotAuth } from "./snapshot-auth.ts";
export { hasUnappliedWrites, openBackendInPlace } from "./stopped-backend.ts";
export { checkHash, hashOfFile, type StoreStatus, statusOf, summarizeFile } from "./store-file.ts";
export { readMemberAccounts, readSnapshotAccounts, type StoredAccounts } from "./stored-accounts.ts";
export { readReachedRevision } from "./stored-revision.ts";
export { isV2Backup } from "./v2-backup.ts";
export { isWrittenSinceRestore } from "./written-since-restore.ts";
