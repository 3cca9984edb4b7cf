// The key space, leases and the alarm NOSPACE as the API documents them: a model that copies its state for each
// revision.
import { etcdserverpb, type mvccpb } from "../../../src/wire/protobuf/index.ts";
import { keyValueLine, type Outcome } from "./outcome.ts";

const { AlarmAction, CompareResult, CompareTarget, SortOrder, SortTarget } = etcdserverpb;
type TxnRequest = etcdserverpb.TxnRequest;
type KeyValue = Omit<mvccpb.KeyValue, "unknown">;
type Keys = Map<string, KeyValue>;
type Ranged = { readonly key: Buffer; readonly rangeEnd: Buffer };

/** A branch that was chosen, or one operation in it. */
type Chosen = { succeeded: boolean; items: Chosen[] } | etcdserverpb.RequestOp;

class Rejected extends Error {}

const empty = Buffer.alloc(0);
const absent: KeyValue = { key: empty, value: empty, createRevision: 0, modRevision: 0, version: 0, lease: 0n };

export class Model {
  /** The live keys after each revision; revision 1 is the empty store. */
  readonly #history: Keys[] = [new Map(), new Map()];
  readonly leases = new Set<bigint>();
  compactRevision = -1;
  isFull = false;
  readonly #is34: boolean;
  /** The state of the request in progress. */
  #keys: Keys = new Map();
  #isWritten = false;
  #lines: string[] = [];

  /** @param is34 the cluster has version 3.4 */
  constructor(is34 = false) {
    this.#is34 = is34;
  }

  get revision(): number {
    return this.#history.length - 1;
  }

  /** The live key-values in key order. */
  get keyValues(): KeyValue[] {
    return within(this.#history.at(-1)!, { key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  }

  /** @param depth a transaction is nested in this many others that have nothing else */
  apply(request: Partial<etcdserverpb.InternalRaftRequest>, depth = 0): Outcome {
    this.#keys = new Map(this.#history.at(-1));
    this.#isWritten = false;
    this.#lines = Array(depth).fill("txn true 1");
    try {
      if (this.isFull && this.#needsSpace(request, depth)) throw new Rejected("NoSpace");
      this.#run(request);
    } catch (error) {
      if (error instanceof Rejected) return { error: error.message };
      throw error;
    }
    if (this.#isWritten) this.#history.push(this.#keys);
    return { lines: this.#lines };
  }

  #needsSpace({ put, txn, leaseGrant }: Partial<etcdserverpb.InternalRaftRequest>, depth: number) {
    const hasPut = ({ success, failure }: TxnRequest): boolean =>
      [...success, ...failure].some(
        ({ requestPut, requestTxn }) => requestPut || (!this.#is34 && requestTxn && hasPut(requestTxn)),
      );
    return put || leaseGrant || (txn && hasPut(txn) && !(this.#is34 && depth > 0));
  }

  #run(request: Partial<etcdserverpb.InternalRaftRequest>): void {
    const { put, deleteRange, txn, leaseGrant, leaseRevoke, compaction, alarm } = request;
    if (put) {
      this.#checkLease(put);
      this.#checkPut(put);
      this.#put(put);
    }
    if (deleteRange) this.#delete(deleteRange);
    if (txn) {
      const chosen = this.#choose(txn);
      const operations = operationsIn(chosen);
      for (const { requestPut } of operations) if (requestPut) this.#checkPut(requestPut);
      for (const { requestRange } of operations) if (requestRange) this.#checkRange(requestRange);
      this.#runChosen(chosen);
    }
    if (leaseGrant) {
      if (this.leases.has(leaseGrant.id)) throw new Rejected("LeaseExist");
      this.leases.add(leaseGrant.id);
    }
    if (leaseRevoke) {
      if (!this.leases.delete(leaseRevoke.id)) throw new Rejected("LeaseNotFound");
      this.#remove(this.keyValues.filter(({ lease }) => lease === leaseRevoke.id));
    }
    if (compaction) {
      if (compaction.revision <= this.compactRevision) throw new Rejected("Compacted");
      if (compaction.revision > this.revision) throw new Rejected("FutureRev");
      this.compactRevision = Number(compaction.revision);
    }
    if (alarm) this.isFull = alarm.action === AlarmAction.ACTIVATE;
  }

  #choose({ compare, success, failure }: TxnRequest): Chosen {
    const succeeded = compare.every((one) => holds(one, within(this.#keys, one)));
    const branch = succeeded ? success : failure;
    return { succeeded, items: branch.map((op) => (op.requestTxn ? this.#choose(op.requestTxn) : op)) };
  }

  #checkPut({ key, lease, ignoreValue, ignoreLease }: etcdserverpb.PutRequest): void {
    const isNew = !this.#keys.has(key.toString("latin1"));
    if ((ignoreValue || ignoreLease) && isNew) throw new Rejected("KeyNotFound");
    this.#checkLease({ lease });
  }

  #checkLease({ lease }: { readonly lease: bigint }): void {
    if (lease !== 0n && !this.leases.has(lease)) throw new Rejected("LeaseNotFound");
  }

  #checkRange({ revision }: etcdserverpb.RangeRequest): void {
    if (revision > this.revision) throw new Rejected("FutureRev");
    if (revision !== 0n && revision < this.compactRevision) throw new Rejected("Compacted");
  }

  #runChosen(chosen: Chosen): void {
    if ("items" in chosen) {
      this.#lines.push(`txn ${chosen.succeeded} ${chosen.items.length}`);
      for (const item of chosen.items) this.#runChosen(item);
    } else if (chosen.requestRange) this.#range(chosen.requestRange);
    else if (chosen.requestPut) this.#put(chosen.requestPut);
    else this.#delete(chosen.requestDeleteRange!);
  }

  get #now(): number {
    return this.revision + (this.#isWritten ? 1 : 0);
  }

  #put(request: etcdserverpb.PutRequest): void {
    const name = request.key.toString("latin1");
    const old = this.#keys.get(name);
    this.#isWritten = true;
    this.#keys.set(name, {
      key: request.key,
      value: (request.ignoreValue ? old! : request).value,
      lease: (request.ignoreLease ? old! : request).lease,
      createRevision: old?.createRevision ?? this.#now,
      modRevision: this.#now,
      version: (old?.version ?? 0) + 1,
    });
    this.#respond(`put ${this.#now}`, request.prevKv && old ? [old] : []);
  }

  #delete(request: etcdserverpb.DeleteRangeRequest): void {
    const deleted = within(this.#keys, request);
    this.#remove(deleted);
    this.#respond(`delete ${this.#now} ${deleted.length}`, request.prevKv ? deleted : []);
  }

  #remove(keyValues: readonly KeyValue[]): void {
    for (const { key } of keyValues) this.#keys.delete(key.toString("latin1"));
    this.#isWritten ||= keyValues.length > 0;
  }

  #range(request: etcdserverpb.RangeRequest): void {
    const { revision, sortOrder, sortTarget, minModRevision, maxCreateRevision } = request;
    const all = within(revision > 0n ? this.#history[Number(revision)]! : this.#keys, request);
    const limit = request.limit > 0n ? Number(request.limit) : Number.POSITIVE_INFINITY;
    let found = all.filter(
      ({ modRevision, createRevision }) =>
        modRevision >= minModRevision && (maxCreateRevision === 0n || createRevision <= maxCreateRevision),
    );
    // etcd sorts by a target without an order only what the limit has left, and one more.
    const isFiltered = minModRevision !== 0n || maxCreateRevision !== 0n;
    if (sortOrder === SortOrder.NONE && !isFiltered) found = found.slice(0, limit + 1);
    const field = sortFields[sortTarget]!;
    const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
    found = request.countOnly ? [] : found.toSorted((a, b) => sign * order(a[field], b[field]));
    const shown = found.slice(0, limit).map((one) => (request.keysOnly ? { ...one, value: empty } : one));
    this.#respond(`range ${this.#now} ${all.length} ${found.length > limit}`, shown);
  }

  #respond(line: string, keyValues: readonly KeyValue[]): void {
    this.#lines.push(line, ...keyValues.map(keyValueLine));
  }
}

const sortFields: Record<number, keyof KeyValue> = {
  [SortTarget.KEY]: "key",
  [SortTarget.VERSION]: "version",
  [SortTarget.CREATE]: "createRevision",
  [SortTarget.MOD]: "modRevision",
  [SortTarget.VALUE]: "value",
};

const comparedFields: Record<number, Exclude<keyof KeyValue, "key">> = {
  [CompareTarget.VERSION]: "version",
  [CompareTarget.CREATE]: "createRevision",
  [CompareTarget.MOD]: "modRevision",
  [CompareTarget.VALUE]: "value",
  [CompareTarget.LEASE]: "lease",
};

function operationsIn(chosen: Chosen): etcdserverpb.RequestOp[] {
  return "items" in chosen ? chosen.items.flatMap(operationsIn) : [chosen];
}

function within(keys: Keys, { key: from, rangeEnd: end }: Ranged): KeyValue[] {
  const isOpen = end.equals(Buffer.of(0));
  const isIn = ({ key }: KeyValue): boolean =>
    end.length === 0 ? key.equals(from) : key.compare(from) >= 0 && (isOpen || key.compare(end) < 0);
  return [...keys.values()].filter(isIn).sort((a, b) => a.key.compare(b.key));
}

function order(a: number | bigint | Buffer, b: number | bigint | Buffer): number {
  return Buffer.isBuffer(a) ? a.compare(b as Buffer) : Math.sign(Number(a) - Number(b));
}

function holds(compare: etcdserverpb.Compare, found: readonly KeyValue[]): boolean {
  if (found.length === 0 && compare.target === CompareTarget.VALUE) return false;
  const field = comparedFields[compare.target]!;
  const accepted = {
    [CompareResult.EQUAL]: [0],
    [CompareResult.NOT_EQUAL]: [-1, 1],
    [CompareResult.GREATER]: [1],
    [CompareResult.LESS]: [-1],
  }[compare.result as number]!;
  return (found.length === 0 ? [absent] : found).every((one) => accepted.includes(order(one[field], compare[field]!)));
}
