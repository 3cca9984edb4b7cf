// Export and import of a whole store in etcd's own format, for running members and for tools.
export { adoptMembers } from "./adopt-members.ts";
export { SnapshotRejectedError } from "./errors.ts";
export { indexKey, ownMetaKeys, readMeta, readStorePosition } from "./file-meta.ts";
export { importStore, type StoreImport } from "./import-store.ts";
export { decodeLogRequest, type LogRequest, writesV2Key } from "./log-request.ts";
export { adoptV2, rebuildV2 } from "./rebuild-v2.ts";
export { serializeV2State } from "./serialize-v2-state.ts";
export { isFirstAuthRevision, planStoreImage, type StoreImage } from "./store-image.ts";
