import type { RangeResult, ReplicatedState, TxnResult } from "../../apply/index.ts";
import type { PageLease, Store } from "../../mvcc/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { sliceRecordsMax } from "./open-range.ts";
import { type OpenTxn, openTxn } from "./open-txn.ts";
import type { ReadModules } from "./read.ts";

interface TxnReading extends Omit<ReadModules, "store"> {
  readonly state: Pick<ReplicatedState, "store" | "metrics">;
}

/**
 * Answers a transaction with only ranges, without the log: all of them are read at the revision of its comparisons, however long that
 * takes.
 * @throws {EtcdError | CompactedError | FutureRevisionError}
 */
export async function readTxn(
  { state, clock, largeReads, caller }: TxnReading,
  request: etcdserverpb.TxnRequest,
): Promise<TxnResult> {
  const { store, metrics } = state;
  const txn = await whenOpen(store, request);
  const readAll = async (): Promise<TxnResult> => {
    const { succeeded, ranges } = await txn.choose(clock);
    if (ranges.length > 1) metrics.etcd_mvcc_txn_total.inc();
    metrics.etcd_mvcc_range_total.inc(ranges.length);
    const responses: RangeResult[] = [];
    for (const range of ranges) responses.push(await range.read(clock));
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
