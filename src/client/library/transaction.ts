import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { parseLeaseId, toBuffer, toWireRange } from "./bytes.ts";
import { rejectUnknown } from "./check-options.ts";
import { EncodedCondition, EncodedOperation } from "./encoded.ts";
import { decodeKeyValue, toKeyValue } from "./key-value.ts";
import { rangeOptionNames, toWireSort } from "./range-reader.ts";
import { transactionRequest, transactionResult } from "./transact.ts";
import type { Comparable, Condition, Operations, RangeResult, Relation } from "./transaction-types.ts";
import type { Bytes, DeleteResult, KeyRange, KeyValue, PutResult } from "./types.ts";
import { deleteRequest, deleteResult, putRequest, putResult } from "./write-requests.ts";

const { Compare, CompareResult, CompareTarget, RangeRequest, RequestOp } = etcdserverpb;

const results: Readonly<Record<Relation, etcdserverpb.CompareResult>> = {
  "=": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  "<": CompareResult.LESS,
  ">": CompareResult.GREATER,
};

/**
 * Creates transaction conditions: `compare("stock").value("=", "5")`. For a range, a condition must hold for every key.
 * @throws {TypeError}
 */
export function compare(target: Bytes | KeyRange): Comparable {
  const range = toWireRange(target);
  const condition = (relation: Relation, fields: Partial<etcdserverpb.Compare>): Condition => {
    const result = results[relation];
    if (result === undefined) {
      throw new TypeError(`Cannot compare by ${JSON.stringify(relation)}; expected =, !=, < or >`);
    }
    return new EncodedCondition(Compare.create({ ...range, ...fields, result }));
  };
  const { CREATE, LEASE, MOD, VALUE, VERSION } = CompareTarget;
  const createRevision = (relation: Relation, revision: number): Condition =>
    condition(relation, { target: CREATE, createRevision: BigInt(revision) });
  return {
    createRevision,
    exists: () => createRevision(">", 0),
    isAbsent: () => createRevision("=", 0),
    value: (relation, value) => condition(relation, { target: VALUE, value: toBuffer(value, "value") }),
    version: (relation, version) => condition(relation, { target: VERSION, version: BigInt(version) }),
    modRevision: (relation, revision) => condition(relation, { target: MOD, modRevision: BigInt(revision) }),
    lease: (relation, lease) => condition(relation, { target: LEASE, lease: parseLeaseId(lease) }),
  };
}

/** Creates transaction operations: `op.put("stock", "4")`. */
export const op: Operations = {
  get: (key) =>
    new EncodedOperation<KeyValue | undefined>(
      RequestOp.create({ requestRange: RangeRequest.create({ key: toBuffer(key, "key") }) }),
      ({ responseRange }) => toKeyValue(responseRange?.kvs[0]),
    ),
  getAll(range, options = {}) {
    rejectUnknown(options, rangeOptionNames);
    const { keysOnly = false, limit = 0, revision = 0 } = options;
    const wanted = { keysOnly, limit: BigInt(limit), revision: BigInt(revision), ...toWireSort(options) };
    return new EncodedOperation<RangeResult>(
      RequestOp.create({ requestRange: RangeRequest.create({ ...toWireRange(range), ...wanted }) }),
      ({ responseRange }) => ({ pairs: responseRange!.kvs.map(decodeKeyValue), count: responseRange!.count }),
    );
  },
  put(key, value, options = {}) {
    rejectUnknown(options, ["lease", "withPrevious"]);
    return new EncodedOperation<PutResult>(
      RequestOp.create({ requestPut: putRequest(key, value, options) }),
      ({ responsePut }, revision) => putResult(responsePut!, revision),
    );
  },
  delete(target, options = {}) {
    rejectUnknown(options, ["withPrevious"]);
    return new EncodedOperation<DeleteResult>(
      RequestOp.create({ requestDeleteRange: deleteRequest(target, options) }),
      ({ responseDeleteRange }, revision) => deleteResult(responseDeleteRange!, revision),
    );
  },
  transaction: (transaction) =>
    new EncodedOperation(
      RequestOp.create({ requestTxn: transactionRequest(transaction) }),
      ({ responseTxn }, revision) => transactionResult(transaction, responseTxn!, revision),
    ),
};
