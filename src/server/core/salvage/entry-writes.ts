import type { Entry } from "../../../raft/index.ts";
import { allTxns } from "../../../store/apply/index.ts";
import { type Key, openEnd } from "../../../store/mvcc/index.ts";
import { decodeLogRequest } from "../../../store/snapshot/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

/** What a log entry may do to keys and leases, in any branch. */
export interface EntryWrites {
  readonly puts: readonly etcdserverpb.PutRequest[];
  readonly deletes: readonly etcdserverpb.DeleteRangeRequest[];
  readonly ranges: readonly etcdserverpb.RangeRequest[];
  readonly compares: readonly etcdserverpb.Compare[];
  readonly header: etcdserverpb.RequestHeader | undefined;
  readonly granted: bigint | undefined;
  readonly revoked: bigint | undefined;
}

export function describeWrites(entry: Entry): EntryWrites {
  const content = decodeLogRequest(entry);
  const { header, put, deleteRange, txn, leaseGrant, leaseRevoke } = content?.kind === "v3" ? content.request : {};
  const txns = txn === undefined ? [] : allTxns(txn);
  const operations = txns.flatMap(({ success, failure }) => [...success, ...failure]);
  return {
    puts: put ? [put] : operations.flatMap(({ requestPut }) => requestPut ?? []),
    deletes: deleteRange ? [deleteRange] : operations.flatMap(({ requestDeleteRange }) => requestDeleteRange ?? []),
    ranges: operations.flatMap(({ requestRange }) => requestRange ?? []),
    compares: txns.flatMap(({ compare }) => compare),
    header,
    granted: leaseGrant?.id,
    revoked: leaseRevoke?.id,
  };
}

export function selectKeys(keys: ReadonlySet<Key>, range: { readonly key: Buffer; readonly rangeEnd?: Buffer }): Key[] {
  const [first, end] = [range.key.toString("latin1"), range.rangeEnd?.toString("latin1")];
  if (!end) return keys.has(first) ? [first] : [];
  return [...keys].filter((key) => key >= first && (end === openEnd || key < end));
}
