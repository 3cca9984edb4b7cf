export { bumpRevision } from "./compaction.ts";
export { CompactedError, CorruptPageError, FutureRevisionError } from "./errors.ts";
export { checksumRevisionEntries, hashRevisionEntries } from "./hash.ts";
export {
  decodeKeyValue,
  payloadKey,
  readCreateRevision,
  readModRevision,
  readValue,
  readVersion,
  withoutValue,
} from "./key-value.ts";
export { scheduledCompactKey } from "./load.ts";
export { openStore } from "./mvcc-store.ts";
export type { PageLease, PageRef } from "./page.ts";
export { readEtcdRevision } from "./revision.ts";
export { createRevisionImporter, revisionEntries, revisionEntrySizes } from "./revision-entries.ts";
export { copyKeys, type KeySurvey, lostValue, type RevisionGap, surveyKeys } from "./salvage-keys.ts";
export * from "./store-contract.ts";
