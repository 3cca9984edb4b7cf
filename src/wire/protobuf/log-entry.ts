// The data of a normal log entry: an InternalRaftRequest, or a request to the v2 store. The two differ in the wire
// types of their fields: a v2 request always has field 5 (`Dir`) as a varint, which is a message in an
// InternalRaftRequest.
import type { AnyMessage } from "./codec.ts";
import { etcdserverpb } from "./generated/index.ts";
import { ProtobufError } from "./protobuf-error.ts";
import { Reader } from "./reader.ts";

type InternalRaftRequest = etcdserverpb.InternalRaftRequest;
const { InternalRaftRequest, Request } = etcdserverpb;

export type EntryContent =
  | { readonly kind: "v3"; readonly request: InternalRaftRequest }
  | { readonly kind: "v2"; readonly request: etcdserverpb.Request };

/**
 * Decodes a committed entry. Accepts everything that an upstream member can propose.
 * @throws {ProtobufError} if the data is neither kind of request; such an entry must not be skipped
 */
export function decodeEntry(data: Buffer): EntryContent {
  try {
    const request = new Reader(data).message(InternalRaftRequest, "committed");
    return { kind: "v3", request };
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    const request = decodeV2(data);
    if (request === undefined) throw error;
    return { kind: "v2", request };
  }
}

/** A corrupt InternalRaftRequest often decodes as a v2 request too, but without a method. */
function decodeV2(data: Buffer): etcdserverpb.Request | undefined {
  try {
    const request = Request.decode(data);
    return /^[A-Z]+$/.test(request.method) ? request : undefined;
  } catch (error) {
    if (error instanceof ProtobufError) return undefined;
    throw error;
  }
}

/**
 * Encodes a request for a proposal, and checks that the strictest member can decode it. Unknown fields from the client
 * are dropped: another member might act on them, or fail to decode them.
 * @throws {ProtobufError} if some member could not decode the request
 */
export function encodeEntry(request: InternalRaftRequest): Buffer {
  const data = InternalRaftRequest.encode(request);
  if (isFlatAndKnown(request)) return data;
  const reader = new Reader(data);
  const known = reader.message(InternalRaftRequest, "known");
  return reader.hasSkipped ? InternalRaftRequest.encode(known) : data;
}

/** The usual writes need no check: a put, or a transaction without nested ones, that has no unknown fields. */
function isFlatAndKnown({ put, txn }: InternalRaftRequest): boolean {
  if (txn === undefined) return isKnown(put);
  const { compare, success, failure } = txn;
  return isKnown(txn) && compare.every(isKnown) && success.every(isFlat) && failure.every(isFlat);
}

function isFlat(operation: etcdserverpb.RequestOp): boolean {
  const { requestPut, requestRange, requestDeleteRange } = operation;
  return isKnown(operation) && isKnown(requestPut ?? requestRange ?? requestDeleteRange);
}

function isKnown(message: AnyMessage | undefined): boolean {
  return message !== undefined && message.unknown === undefined;
}
