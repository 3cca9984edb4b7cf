export * from "./backend.ts";
export { BackendError, NewerFormatError } from "./backend-error.ts";
export { copyCheckpoint } from "./copy-checkpoint.ts";
export { isDamage } from "./damage.ts";
export { findBackendGap, type InspectedBackend, inspectBackend } from "./inspect-backend.ts";
export type { MigrationProgress } from "./migrate.ts";
export { listAsidePaths, moveAside } from "./move-aside.ts";
export { loadNativeChecksums } from "./native-checksums.ts";
export { openLevelBackend } from "./open-level.ts";
export { type DatabaseRemains, emptyDatabase, readRemains } from "./salvage/database-remains.ts";
export { type FoundRecord, findRecords, type SegmentRemains, valueStates } from "./salvage/segment-remains.ts";
export { findByRevision } from "./segments/directory.ts";
export { headEnd, headIsTombstone, headPayloadStart } from "./segments/heads.ts";
export type { HistoryView } from "./segments/history-view.ts";
export { hasLiveRecord } from "./segments/live-blocks.ts";
export {
  blockBytesMax,
  type Revision,
  readUint32,
  recordEnd,
  recordHeaderBytes,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
  writeRecordHeader,
  writeUint32,
} from "./segments/records.ts";
export type { Segment } from "./segments/segment.ts";
export type { HistoryLog } from "./segments/segment-log.ts";
export type { SharedFile, SharedFiles } from "./shared-files.ts";
