// Random requests at and around the limits. Values are large enough that the keys spread over many pages.
import type { Random } from "../../../src/platform/base/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { chance, pick, pickSome } from "../world/dice.ts";
import type { Model } from "./model.ts";

const { AlarmAction, AlarmRequest, AlarmType, CompactionRequest, Compare, CompareTarget } = etcdserverpb;
const { DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, PutRequest } = etcdserverpb;
const { CompareResult, RangeRequest, RequestOp, SortOrder, SortTarget, TxnRequest } = etcdserverpb;
type Operations = readonly etcdserverpb.RequestOp[];

export interface RandomRequest {
  readonly fields: Partial<etcdserverpb.InternalRaftRequest>;
  /** A transaction is nested in this many others that have nothing else. */
  readonly depth: number;
}

/** The default of `--max-txn-ops`. */
export const operationsMax = 128;
/** The default of `--max-request-bytes`. Only puts get near it. */
export const requestBytesMax = 1.5 * 1024 * 1024;

const ordinaryKeys = Array.from({ length: 40 }, (_, n) => `k${String(n).padStart(2, "0")}`);
const oddKeys = ["\0", "k1", "k10\0", "\xff\xff", `k20${"-".repeat(70_000)}`];
const valueSizes = [0, 1, 5, 5, 100, 3_000, 3_000, 20_000, 20_000, 66_000];
/** Around the limit of an appliance, around that of upstream's default, and beyond the call stack. */
const depths = [1, 2, 46, 47, 48, 49, 50, 120, 126, 127, 20_000];
const limits = [0n, 0n, 0n, 1n, 1n, 2n, 7n, -1n, 2n ** 63n - 1n];
const leaseIds = [1n, 2n, 3n];

export class RandomRequests {
  readonly #random: Random;
  readonly #model: Model;
  readonly #ttls: readonly bigint[];

  /** @param ttls of leases; the model never expires one */
  constructor(random: Random, { model, ttls }: { model: Model; ttls: readonly bigint[] }) {
    this.#random = random;
    this.#model = model;
    this.#ttls = ttls;
  }

  next(): RandomRequest {
    const fields = this.#fields();
    if (fields.txn && TxnRequest.size(fields.txn) > requestBytesMax / 2) return this.next();
    const isNested = fields.txn !== undefined && chance(this.#random, 150);
    return { fields, depth: isNested ? pick(this.#random, depths) : 0 };
  }

  #fields(): RandomRequest["fields"] {
    const random = this.#random;
    const dice = random.below(100);
    if (dice < 1 || (this.#model.isFull && dice < 15)) {
      const action = this.#model.isFull ? AlarmAction.DEACTIVATE : AlarmAction.ACTIVATE;
      return { alarm: AlarmRequest.create({ action, memberId: 1n, alarm: AlarmType.NOSPACE }) };
    }
    if (chance(random, 4)) {
      const value = Buffer.alloc(requestBytesMax - pick(random, [0, 100]));
      return { put: PutRequest.create({ key: Buffer.from(pick(random, ordinaryKeys)), value }) };
    }
    if (dice < 20) return { put: this.#put() };
    if (dice < 24) return { deleteRange: this.#delete() };
    if (dice < 28) {
      const [id, ttl] = [pick(random, leaseIds), pick(random, this.#ttls)];
      return { leaseGrant: LeaseGrantRequest.create({ id, ttl }) };
    }
    if (dice < 30) return { leaseRevoke: LeaseRevokeRequest.create({ id: pick(random, leaseIds) }) };
    if (dice < 33) return { compaction: CompactionRequest.create({ revision: this.#revision() }) };
    if (dice < 45) return { txn: TxnRequest.create({ success: this.#plainPuts() }) };
    if (dice < 57) return { txn: TxnRequest.create({ success: this.#deleteThenRead() }) };
    if (dice < 60) return { txn: TxnRequest.create({ success: this.#manyReads() }) };
    return { txn: this.#txn(2) };
  }

  #list<Item>(lengthMax: number, make: () => Item): Item[] {
    return Array.from({ length: this.#random.below(lengthMax + 1) }, make);
  }

  #key(): Buffer {
    const random = this.#random;
    if (chance(random, 3)) return Buffer.alloc(0);
    return Buffer.from(pick(random, chance(random, 60) ? oddKeys : ordinaryKeys), "latin1");
  }

  #keys(rangePerMille: number): { key: Buffer; rangeEnd: Buffer } {
    const random = this.#random;
    const key = this.#key();
    if (!chance(random, rangePerMille)) return { key, rangeEnd: Buffer.alloc(0) };
    return { key, rangeEnd: chance(random, 200) ? Buffer.of(0) : this.#key() };
  }

  #value(): Buffer {
    return Buffer.alloc(pick(this.#random, valueSizes), `${this.#random.below(1_000)}`);
  }

  /** Mostly a recent one; also a compacted or a future one. */
  #revision(): bigint {
    return BigInt(Math.max(1, this.#model.revision + 1 - this.#random.below(25)));
  }

  #put(): etcdserverpb.PutRequest {
    const random = this.#random;
    const [ignoreValue, ignoreLease] = [chance(random, 80), chance(random, 80)];
    return PutRequest.create({
      key: this.#key(),
      value: ignoreValue ? Buffer.alloc(0) : this.#value(),
      lease: !ignoreLease && chance(random, 100) ? pick(random, leaseIds) : 0n,
      prevKv: chance(random, 400),
      ignoreValue,
      ignoreLease,
    });
  }

  #delete(rangePerMille = 300): etcdserverpb.DeleteRangeRequest {
    const prevKv = chance(this.#random, 400);
    return DeleteRangeRequest.create({ ...this.#keys(rangePerMille), prevKv });
  }

  #range(keys = this.#keys(700)): etcdserverpb.RequestOp {
    const random = this.#random;
    const requestRange = RangeRequest.create({
      ...keys,
      limit: pick(random, limits),
      revision: chance(random, 150) ? this.#revision() : 0n,
      sortOrder: chance(random, 400) ? pick(random, Object.values(SortOrder)) : 0,
      sortTarget: chance(random, 400) ? pick(random, Object.values(SortTarget)) : 0,
      keysOnly: chance(random, 150),
      countOnly: chance(random, 80),
      minModRevision: chance(random, 80) ? this.#revision() : 0n,
      maxCreateRevision: chance(random, 80) ? this.#revision() : 0n,
    });
    return RequestOp.create({ requestRange });
  }

  #compare(): etcdserverpb.Compare {
    const random = this.#random;
    const operand = pick<Partial<etcdserverpb.Compare>>(random, [
      { target: CompareTarget.VERSION, version: BigInt(random.below(3)) },
      { target: CompareTarget.CREATE, createRevision: this.#revision() },
      { target: CompareTarget.MOD, modRevision: this.#revision() },
      { target: CompareTarget.VALUE, value: Buffer.from(`${random.below(10)}`) },
      { target: CompareTarget.LEASE, lease: BigInt(random.below(3)) },
    ]);
    const result = pick(random, Object.values(CompareResult));
    return Compare.create({ ...this.#keys(300), result, ...operand });
  }

  #txn(levels: number): etcdserverpb.TxnRequest {
    const operation = (): etcdserverpb.RequestOp => {
      const dice = this.#random.below(levels > 0 ? 10 : 8);
      if (dice < 4) return this.#range();
      if (dice < 7) return RequestOp.create({ requestPut: this.#put() });
      if (dice < 8) return RequestOp.create({ requestDeleteRange: this.#delete() });
      return RequestOp.create({ requestTxn: this.#txn(levels - 1) });
    };
    const compare = this.#list(2, () => this.#compare());
    return TxnRequest.create({ compare, success: this.#list(4, operation), failure: this.#list(3, operation) });
  }

  #plainPuts(): Operations {
    return pickSome(this.#random, ordinaryKeys, 1 + this.#random.below(16)).map((key) =>
      RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), value: this.#value() }) }),
    );
  }

  /** What the range reads depends on what the delete has removed. */
  #deleteThenRead(): Operations {
    const requestDeleteRange = this.#delete(700);
    const { key } = requestDeleteRange;
    const rest = { key, rangeEnd: Buffer.of(0) };
    const next = RequestOp.create({ requestRange: RangeRequest.create({ ...rest, limit: 1n }) });
    return [RequestOp.create({ requestDeleteRange }), chance(this.#random, 500) ? next : this.#range(rest)];
  }

  #manyReads(): Operations {
    const length = operationsMax - 1 + this.#random.below(3);
    const ranges = Array.from({ length: 3 }, () => this.#range());
    const requestPut = this.#put();
    return Array.from({ length }, (_, n) => (n === 70 ? RequestOp.create({ requestPut }) : ranges[n % 3]!));
  }
}
