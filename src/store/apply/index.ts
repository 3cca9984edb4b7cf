export { clientError } from "./client-error.ts";
export { checkComparedKeys, compareInSteps } from "./compare.ts";
export { DeferredReads, keptBytesDefault, sizeOfField } from "./deferred-reads.ts";
export { sortInSteps } from "./item-steps.ts";
export type { LeaseGranted } from "./leases.ts";
export { permissionForRange, permissionsForTxn } from "./permissions.ts";
export { Quota } from "./quota.ts";
export { isRaiseEntry, raiseEntryData } from "./raise-revision.ts";
export {
  clampToNumber,
  decodePayload,
  hasFilter,
  rangeQuery,
  readLimit,
  shapeRange,
} from "./range.ts";
export { readInOrder } from "./range-steps.ts";
export { ReadBudget, type ReadLimits, readLimitsDefault } from "./read-budget.ts";
export type { ReplicatedCluster, ReplicatedState, V2Form } from "./replicated-state.ts";
export {
  applyRequest,
  estimateCost,
  isKnownToAll,
  kindOf,
  mayPropose,
  type RequestKind,
  type ResultOf,
  requiredPermissions,
} from "./requests.ts";
export type {
  DeleteRangeResult,
  OperationResult,
  PendingReads,
  PutResult,
  RangeResult,
  ResponseRoom,
  StoredPayloads,
  TxnResult,
} from "./results.ts";
export { Unfinished } from "./steps.ts";
export { checkRevisions } from "./txn-path.ts";
export { allTxns } from "./txn-tree.ts";
export { findPlaintextPassword, withPasswordHash } from "./users.ts";
export { applyV2 } from "./v2.ts";
