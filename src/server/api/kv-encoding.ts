// Encodes the results of key-value requests. Key-values are copied in as the store keeps them. Like all codecs here, it
// writes from the end to the start.
//
//   RangeResponse        1 header, 2 kvs (repeated), 3 more, 4 count
//   RangeStreamResponse  1 range_response
//   PutResponse          1 header, 2 prev_kv
//   DeleteRangeResponse  1 header, 2 deleted, 3 prev_kvs (repeated)
//   TxnResponse          1 header, 2 succeeded, 3 responses (repeated ResponseOp)
//   ResponseOp           one of 1 range, 2 put, 3 delete_range, 4 txn
import { unreachable } from "../../platform/base/index.ts";
import type { MessageEncoder } from "../../wire/grpc/index.ts";
import { sizeDelimited, sizeVarint, writeVarintBefore } from "../../wire/protobuf/index.ts";
import {
  type DeleteRangeResult,
  type OperationResult,
  type Payload,
  type PutResult,
  type RangeResult,
  sizeOfField,
  type TxnResult,
} from "../core/index.ts";

/** A ResponseHeader with its constant part already encoded: cluster and member id are long and never change. */
export interface HeaderStamp {
  /** Fields 1 cluster_id and 2 member_id. Empty inside a transaction, where headers have only a revision. */
  readonly identity: Buffer;
  readonly revision: number;
  readonly raftTerm: number;
}

/** A result and the header to send with it. */
export interface Response<Result> {
  /** undefined for a part of a response whose header was sent with another part */
  readonly header: HeaderStamp | undefined;
  readonly result: Result;
}

function varintTag(field: number): number {
  return field << 3;
}

function delimitedTag(field: number): number {
  return (field << 3) | 2;
}

function writeDelimiterBefore(field: number, into: Buffer, { start, end }: Place): number {
  return writeDelimiter(end - start, field, { into, end: start });
}

function writeDelimiter(bytes: number, field: number, { into, end }: Writing): number {
  const at = writeVarintBefore(bytes, into, end);
  into[at - 1] = delimitedTag(field);
  return at - 1;
}

/** The bytes just written. */
interface Place {
  readonly start: number;
  readonly end: number;
}

function sizeStamp({ identity, revision, raftTerm }: HeaderStamp): number {
  return identity.length + sizeCount(revision) + sizeCount(raftTerm);
}

function sizeHeader(header: HeaderStamp | undefined): number {
  return header === undefined ? 0 : 1 + sizeDelimited(sizeStamp(header));
}

function writeHeaderBefore(header: HeaderStamp | undefined, into: Buffer, end: number): number {
  if (header === undefined) return end;
  let start = writeCountBefore(4, header.raftTerm, { into, end });
  start = writeCountBefore(3, header.revision, { into, end: start });
  start -= header.identity.length;
  header.identity.copy(into, start);
  return writeDelimiterBefore(1, into, { start, end });
}

function sizeCount(count: number): number {
  return count === 0 ? 0 : 1 + sizeVarint(count);
}

function writeCountBefore(field: number, count: number, writing: Writing): number {
  if (count === 0) return writing.end;
  const at = writeVarintBefore(count, writing.into, writing.end);
  writing.into[at - 1] = varintTag(field);
  return at - 1;
}

function writeTrueBefore(field: number, { into, end }: Writing): number {
  into[end - 1] = 1;
  into[end - 2] = varintTag(field);
  return end - 2;
}

interface Writing {
  readonly into: Buffer;
  readonly end: number;
}

/** Key-values that are still in the store count towards the size, although only a `ResponseSource` writes them. */
function sizeStored({ stored }: RangeResult | PutResult | DeleteRangeResult): number {
  return stored?.bytes ?? 0;
}

function writePayloadsBefore(field: number, payloads: readonly Payload[], { into, end }: Writing): number {
  for (let n = payloads.length - 1; n >= 0; n--) {
    const payload = payloads[n]!;
    const start = end - (payload.end - payload.start);
    payload.bytes.copy(into, start, payload.start, payload.end);
    end = writeDelimiterBefore(field, into, { start, end });
  }
  return end;
}

export const rangeResponse: MessageEncoder<Response<RangeResult>> = {
  size({ header, result }) {
    return (
      sizeHeader(header) +
      sizeStored(result) +
      sizeOfField(result.payloads) +
      (result.more ? 2 : 0) +
      sizeCount(result.count)
    );
  },
  writeBefore({ header, result }, into, end) {
    end = writeCountBefore(4, result.count, { into, end });
    if (result.more) end = writeTrueBefore(3, { into, end });
    end = writePayloadsBefore(2, result.payloads, { into, end });
    return writeHeaderBefore(header, into, end);
  },
};

/** A part of a range, as the only field of a RangeStreamResponse. */
export const rangeStreamResponse: MessageEncoder<Response<RangeResult>> = {
  size: (response) => 1 + sizeDelimited(rangeResponse.size(response)),
  writeBefore(response, into, end) {
    const start = rangeResponse.writeBefore(response, into, end);
    return writeDelimiterBefore(1, into, { start, end });
  },
};

export const putResponse: MessageEncoder<Response<PutResult>> = {
  size({ header, result }) {
    return (
      sizeHeader(header) + sizeStored(result) + (result.previous === undefined ? 0 : sizeOfField([result.previous]))
    );
  },
  writeBefore({ header, result }, into, end) {
    if (result.previous !== undefined) {
      end = writePayloadsBefore(2, [result.previous], { into, end });
    }
    return writeHeaderBefore(header, into, end);
  },
};

export const deleteRangeResponse: MessageEncoder<Response<DeleteRangeResult>> = {
  size({ header, result }) {
    return sizeHeader(header) + sizeStored(result) + sizeCount(result.deleted) + sizeOfField(result.previous);
  },
  writeBefore({ header, result }, into, end) {
    end = writePayloadsBefore(3, result.previous, { into, end });
    end = writeCountBefore(2, result.deleted, { into, end });
    return writeHeaderBefore(header, into, end);
  },
};

export const txnResponse: MessageEncoder<Response<TxnResult>> = {
  size({ header, result }) {
    let size = sizeHeader(header) + (result.succeeded ? 2 : 0);
    for (const response of result.responses) size += 1 + sizeDelimited(1 + sizeDelimited(sizeOperation(response)));
    return size;
  },
  writeBefore({ header, result }, into, end) {
    for (let n = result.responses.length - 1; n >= 0; n--) {
      end = writeDelimiterBefore(3, into, { start: writeOperationBefore(result.responses[n]!, into, end), end });
    }
    if (result.succeeded) end = writeTrueBefore(2, { into, end });
    return writeHeaderBefore(header, into, end);
  },
};

/** Fields of ResponseOp. */
const operationFields = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;

const noBytes = Buffer.alloc(0);

/** The header of a result inside a transaction. Upstream etcd leaves that of a nested transaction empty. */
export function innerHeader(result: OperationResult): HeaderStamp {
  return { identity: noBytes, revision: result.kind === "txn" ? 0 : result.revision, raftTerm: 0 };
}

export function sizeOperation(result: OperationResult): number {
  const header = innerHeader(result);
  switch (result.kind) {
    case "range":
      return rangeResponse.size({ header, result });
    case "put":
      return putResponse.size({ header, result });
    case "deleteRange":
      return deleteRangeResponse.size({ header, result });
    case "txn":
      return txnResponse.size({ header, result });
    default:
      return unreachable(result);
  }
}

function writeOperationBefore(result: OperationResult, into: Buffer, end: number): number {
  const start = writeResultBefore(result, into, end);
  return writeDelimiterBefore(operationFields[result.kind], into, { start, end });
}

function writeResultBefore(result: OperationResult, into: Buffer, end: number): number {
  const header = innerHeader(result);
  switch (result.kind) {
    case "range":
      return rangeResponse.writeBefore({ header, result }, into, end);
    case "put":
      return putResponse.writeBefore({ header, result }, into, end);
    case "deleteRange":
      return deleteRangeResponse.writeBefore({ header, result }, into, end);
    case "txn":
      return txnResponse.writeBefore({ header, result }, into, end);
    default:
      return unreachable(result);
  }
}

/** Encodes the tags and lengths that precede a result of `bytes` bytes in a TxnResponse. */
export function operationHead({ kind }: OperationResult, bytes: number): Buffer {
  const head = Buffer.alloc(20);
  const end = head.length;
  const inner = writeDelimiter(bytes, operationFields[kind], { into: head, end });
  const outer = writeDelimiter(end - inner + bytes, 3, { into: head, end: inner });
  return head.subarray(outer);
}
