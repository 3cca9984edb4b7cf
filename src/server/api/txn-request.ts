import type { MessageCodec } from "../../wire/grpc/index.ts";
import { etcdserverpb, nestingDepthMax, Reader } from "../../wire/protobuf/index.ts";

// A transaction of two megabytes may have a million operations of two bytes each, and decoding those would block the
// event loop for a tenth of a second. So they are first counted on the wire, which stops at the first one beyond the
// limit:
//
//   TxnRequest  1 compare, 2 success, 3 failure (repeated, tags 0x0a 0x12 0x1a)
//   RequestOp   4 request_txn (tag 0x22)

const compareTag = 0x0a;
const successTag = 0x12;
const failureTag = 0x1a;
const nestedTag = 0x22;
const name = "etcdserverpb.TxnRequest";
const noFields = { name, fields: [] };

/**
 * Returns the maximum number of comparisons and operations in a transaction, including all nested ones. The limit per
 * level is not enough, because four levels of 32 operations make a million.
 */
export function operationsInAllMax(operationsMax: number): number {
  return Math.max(10_000, 4 * operationsMax);
}

/**
 * The maximum nesting depth of transactions, which is 48. In a log entry, each nested transaction adds two levels of
 * protobuf messages, and the outermost transaction, its operation and the request in it take three. Members of earlier
 * releases skip an entry that is nested more deeply.
 */
export const txnDepthMax = Math.floor((nestingDepthMax - 3) / 2);

/** A transaction, unless it has too many operations or levels to be decoded. */
export type BoundedTxn = etcdserverpb.TxnRequest | "too many operations";

/** Decodes transactions within the limits. @param operationsMax - `--max-txn-ops` */
export function boundedTxnCodec(operationsMax: number): MessageCodec<BoundedTxn> {
  const { TxnRequest } = etcdserverpb;
  return {
    size: (message) => (message === "too many operations" ? 0 : TxnRequest.size(message)),
    writeBefore: (message, into, end) =>
      message === "too many operations" ? end : TxnRequest.writeBefore(message, into, end),
    decode(bytes, start, end) {
      const count = new OperationCount(bytes, operationsInAllMax(operationsMax));
      if (!count.fits({ start, end, depth: 0 }, operationsMax)) return "too many operations";
      return TxnRequest.decode(bytes, start, end);
    },
    decodedBytes: (message) => (message === "too many operations" ? 0 : operationBytes * countOperations(message)),
  };
}

/**
 * The measured size of the objects of a decoded put. It can be many times the size on the wire, so the memory budget
 * would admit too many transactions if it counted only their bytes.
 */
const operationBytes = 360;

function countOperations({ compare, success, failure }: etcdserverpb.TxnRequest): number {
  let count = compare.length + success.length + failure.length;
  for (const { requestTxn } of success) if (requestTxn !== undefined) count += countOperations(requestTxn);
  for (const { requestTxn } of failure) if (requestTxn !== undefined) count += countOperations(requestTxn);
  return count;
}

interface Span {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
}

class OperationCount {
  readonly #bytes: Buffer;
  readonly #inAllMax: number;
  #inAll = 0;

  constructor(bytes: Buffer, inAllMax: number) {
    this.#bytes = bytes;
    this.#inAllMax = inAllMax;
  }

  /**
   * Returns whether the lists `compare`, `success` and `failure` each have at most `operationsMax` items. For nested
   * transactions, the limit is reduced by the length of the longest list.
   * @throws {ProtobufError} if the bytes are not a TxnRequest
   */
  fits({ start, end, depth }: Span, operationsMax: number): boolean {
    const operations: Span[] = [];
    const counts = [0, 0, 0];
    const reader = new Reader(this.#bytes, start, end);
    while (reader.at < reader.end) {
      const tag = reader.tag(name);
      if (tag !== compareTag && tag !== successTag && tag !== failureTag) {
        reader.skip(tag, undefined, noFields);
        continue;
      }
      const kind = (tag >>> 3) - 1;
      counts[kind]!++;
      this.#inAll++;
      if (counts[kind]! > operationsMax || this.#inAll > this.#inAllMax) return false;
      const span = delimited(reader, depth);
      if (tag !== compareTag) operations.push(span);
    }
    const leftOver = operationsMax - Math.max(...counts);
    return operations.every((operation) => this.#nestedFits(operation, leftOver));
  }

  #nestedFits({ start, end, depth }: Span, operationsMax: number): boolean {
    const reader = new Reader(this.#bytes, start, end);
    while (reader.at < reader.end) {
      const tag = reader.tag(name);
      if (tag !== nestedTag) reader.skip(tag, undefined, noFields);
      else if (depth === txnDepthMax) return false;
      else if (!this.fits(delimited(reader, depth + 1), operationsMax)) return false;
    }
    return true;
  }
}

/** Skips a message and returns its position. */
function delimited(reader: Reader, depth: number): Span {
  const outer = reader.enter(name);
  const span = { start: reader.at, end: reader.end, depth };
  reader.at = reader.end;
  reader.leave(outer);
  return span;
}
