import { etcdError } from "../../../platform/base/index.ts";
import { type RangeResult, ReadBudget, type ReplicatedState, type TxnResult } from "../../../store/apply/index.ts";
import type { PageLease, Store } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { sliceRecordsMax } from "./open-range.ts";
import { type OpenTxn, openTxn } from "./open-txn.ts";
import type { ReadDeps } from "./read.ts";

interface ReadTxnDeps extends Omit<ReadDeps, "store"> {
  readonly state: Pick<ReplicatedState, "store" | "metrics" | "readLimits">;
}

/**
 * Serves a transaction with only ranges, without the log: all of them are read at the revision of its comparisons,
 * however long that takes.
 * @throws {EtcdError | CompactedError | FutureRevisionError}
 */
export async function readTxn(
  { state, clock, largeReads, caller }: ReadTxnDeps,
  request: etcdserverpb.TxnRequest,
): Promise<TxnResult> {
  const { store, metrics, readLimits } = state;
  const txn = await whenOpen(store, request);
  const budget = new ReadBudget(store, readLimits);
  const readAll = async (): Promise<TxnResult> => {
    const { succeeded, ranges } = await txn.choose(clock);
    if (ranges.length > 1) metrics.etcd_mvcc_txn_total.inc();
    metrics.etcd_mvcc_range_total.inc(ranges.length);
    const responses: RangeResult[] = [];
    for (const range of ranges) budget.scan(range.pairs);
    for (const range of ranges) {
      if (budget.isExceeded) break;
      const response = await range.read(clock);
      budget.keep(response.payloads);
      responses.push(response);
    }
    if (budget.isExceeded) throw etcdError("ResponseTooLarge");
    return { kind: "txn", revision: txn.revision, succeeded, responses };
  };
  try {
    return await (txn.pairs > sliceRecordsMax ? largeReads.run(readAll, caller) : readAll());
  } finally {
    txn.close();
  }
}

async function whenOpen(store: Store, request: etcdserverpb.TxnRequest): Promise<OpenTxn> {
  // All pages are held until the end: otherwise each load could evict the pages of the one before, forever.
  const leases: PageLease[] = [];
  try {
    for (;;) {
      const written = store.whenWritten();
      if (written === undefined) {
        const opened = openTxn(store, request);
        if (!("pages" in opened)) return opened;
        leases.push(await store.load(opened.pages));
      } else await written;
    }
  } finally {
    for (const lease of leases) lease.release();
  }
}
