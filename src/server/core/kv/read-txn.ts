import {
  checkRevisions,
  compareInSteps,
  DeferredReads,
  type RangeResult,
  ReadBudget,
  type ReplicatedState,
  type ResponseRoom,
  rangeQuery,
  type TxnResult,
} from "../../../store/apply/index.ts";
import type { Reading, Store } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ReadDeps } from "./read.ts";

type State = Pick<ReplicatedState, "store" | "metrics" | "readLimits">;

interface ReadTxnDeps extends Omit<ReadDeps, "store"> {
  readonly state: State;
}

/**
 * Serves a transaction with only ranges, without the log: all of them are read at the revision of its comparisons,
 * however long that takes.
 * @throws {EtcdError}
 */
export async function readTxn(
  { state, largeReads, client }: ReadTxnDeps,
  request: etcdserverpb.TxnRequest,
): Promise<TxnResult> {
  const { store, metrics, readLimits } = state;
  // Wait for a large write to finish. Counting keys at the revision before it would examine each key it has changed.
  for (let written = store.whenWritten(); written !== undefined; written = store.whenWritten()) await written;
  const revisions = { currentRevision: store.currentRevision, compactRevision: store.compactRevision };
  const reads = new DeferredReads(store.hold(store.currentRevision), new ReadBudget(store, readLimits));
  for (const { requestRange } of [...request.success, ...request.failure]) {
    const revision = Number(requestRange!.revision);
    if (revision > 0 && revision >= revisions.compactRevision) reads.held.include(revision);
  }
  const work = runTxn(request, { reads, revisions, metrics, room: largeReads.roomOf(client) });
  return largeReads.run(work, { reads, client, isAdmitted: false });
}

interface Running extends Pick<State, "metrics"> {
  readonly reads: DeferredReads;
  /** The store's revisions when the transaction began. */
  readonly revisions: Pick<Store, "currentRevision" | "compactRevision">;
  readonly room: ResponseRoom;
}

function* runTxn(
  request: etcdserverpb.TxnRequest,
  { reads, revisions, metrics, room }: Running,
): Reading<never, TxnResult> {
  const revision = revisions.currentRevision;
  let succeeded = true;
  for (const compare of request.compare) {
    succeeded = yield* compareInSteps(compare, { scan: (query, visit) => reads.scan({ ...query, revision }, visit) });
    if (!succeeded) break;
  }
  const ranges = (succeeded ? request.success : request.failure).map(({ requestRange }) => requestRange!);
  checkRevisions(revisions, ranges);
  if (ranges.length > 1) metrics.etcd_mvcc_txn_total.inc();
  metrics.etcd_mvcc_range_total.inc(ranges.length);
  const responses: RangeResult[] = [];
  for (const range of ranges) {
    const asked = rangeQuery(range);
    const query = asked.revision > 0 ? asked : { ...asked, revision };
    const count = yield* reads.count(query, { isPast: query.revision < revision });
    const response: RangeResult = { kind: "range", revision, payloads: [], more: false, count };
    if (!query.countOnly) reads.add({ request: range, query, fill: (selection) => Object.assign(response, selection) });
    responses.push(response);
  }
  yield* reads.run(room);
  return { kind: "txn", revision, succeeded, responses };
}
