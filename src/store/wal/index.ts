// The write-ahead log, in etcd's own format.
export { createWal } from "./create-wal.ts";
export { moveLogAside, removeLogAside, salvageMetadata } from "./damaged-log.ts";
export { WalCorruptionError, WalError, WalMissingError } from "./errors.ts";
export type { WalWrite } from "./log-writer.ts";
export { encodeSnapshot, readSnapshot } from "./messages.ts";
export { newestSnapshot } from "./newest-snapshot.ts";
export { type InspectedWal, inspectWal, openWal } from "./open-wal.ts";
export { readCommitted } from "./read-committed.ts";
export { type ReadableLog, readPastDamage } from "./read-past-damage.ts";
export { type LogRemains, readLogRemains } from "./read-remains.ts";
export type { SnapshotSave } from "./snapshot-file.ts";
export { SnapshotFiles } from "./snapshot-file.ts";
export { restoreTerm } from "./snapshot-mark.ts";
export { readSnapshotMarks } from "./snapshot-marks.ts";
export type { Wal } from "./wal.ts";
