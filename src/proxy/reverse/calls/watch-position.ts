// What the proxy reads of a watch stream's messages:
// https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto, WatchRequest and WatchResponse. Events are not
// decoded, except for the revision of the last one.
import { etcdserverpb, Reader, sizeVarint, writeVarint } from "../../../wire/protobuf/index.ts";

type ParsedWatchRequest =
  /** `body`: the WatchCreateRequest. */
  | { readonly kind: "create"; readonly body: Buffer; readonly startRevision: number }
  | { readonly kind: "cancel"; readonly watchId: number }
  | { readonly kind: "progress" }
  | { readonly kind: "unknown" };

export interface WatchResponse {
  readonly revision: number;
  readonly watchId: number;
  readonly isCreated: boolean;
  readonly isCanceled: boolean;
  /** The response continues in the next message. */
  readonly isFragment: boolean;
  /** Revision of the last event; 0 without events. */
  readonly lastRevision: number;
}

const where = "etcdserverpb.Watch";
const delimited = 2;
const varint = 0;
const tagOf = (number: number, wireType: number): number => (number << 3) | wireType;

/** Skips a field's value. */
function skip(reader: Reader, tag: number): void {
  if ((tag & 7) === varint) reader.uint64(where);
  else if ((tag & 7) === delimited) reader.leave(skipDelimited(reader));
  else reader.skip(tag, undefined, { name: where, fields: [] });
}

function skipDelimited(reader: Reader): number {
  const outer = reader.enter(where);
  reader.at = reader.end;
  return outer;
}

/** @throws {ProtobufError} */
export function readWatchRequest(bytes: Buffer, start: number, end: number): ParsedWatchRequest {
  const reader = new Reader(bytes, start, end);
  let request: ParsedWatchRequest = { kind: "unknown" };
  while (reader.at < reader.end) {
    const tag = reader.tag(where);
    if (tag === tagOf(1, delimited)) {
      const body = Buffer.from(reader.bytes(where));
      request = { kind: "create", body, startRevision: numberIn(body, 3) };
    } else if (tag === tagOf(2, delimited)) {
      request = { kind: "cancel", watchId: numberIn(reader.bytes(where), 1) };
    } else if (tag === tagOf(3, delimited)) {
      reader.bytes(where);
      request = { kind: "progress" };
    } else skip(reader, tag);
  }
  return request;
}

/** The value of a varint field; the last occurrence wins. */
function numberIn(message: Buffer, number: number): number {
  const reader = new Reader(message);
  let value = 0;
  while (reader.at < reader.end) {
    const tag = reader.tag(where);
    if (tag === tagOf(number, varint)) value = reader.int64Number(where);
    else skip(reader, tag);
  }
  return value;
}

/** @throws {ProtobufError} */
export function readWatchResponse(bytes: Buffer, start: number, end: number): WatchResponse {
  const reader = new Reader(bytes, start, end);
  const response = { revision: 0, watchId: 0, lastRevision: 0, isCreated: false, isCanceled: false, isFragment: false };
  let lastEventAt = -1;
  while (reader.at < reader.end) {
    const at = reader.at;
    const tag = reader.tag(where);
    if (tag === tagOf(1, delimited)) response.revision = numberIn(reader.bytes(where), 3);
    else if (tag === tagOf(2, varint)) response.watchId = reader.int64Number(where);
    else if (tag === tagOf(3, varint)) response.isCreated = reader.bool(where);
    else if (tag === tagOf(4, varint)) response.isCanceled = reader.bool(where);
    else if (tag === tagOf(7, varint)) response.isFragment = reader.bool(where);
    else {
      if (tag === tagOf(11, delimited)) lastEventAt = at;
      skip(reader, tag);
    }
  }
  if (lastEventAt >= 0) {
    reader.at = lastEventAt;
    response.lastRevision = revisionOfEvent(reader);
  }
  return response;
}

/** Reads `Event.kv.mod_revision`. */
function revisionOfEvent(reader: Reader): number {
  reader.tag(where);
  const event = new Reader(reader.bytes(where));
  let revision = 0;
  while (event.at < event.end) {
    const tag = event.tag(where);
    if (tag === tagOf(2, delimited)) revision = numberIn(event.bytes(where), 3);
    else skip(event, tag);
  }
  return revision;
}

/** A message with its prefix that holds `body` as field `number`. */
function request(number: number, body: Buffer): Buffer {
  const length = 1 + sizeVarint(body.length) + body.length;
  const framed = Buffer.alloc(5 + length);
  framed.writeUInt32BE(length, 1);
  framed[5] = tagOf(number, delimited);
  body.copy(framed, writeVarint(body.length, framed, 6));
  return framed;
}

function field(number: number, value: number): Buffer {
  const bytes = Buffer.alloc(1 + sizeVarint(value));
  bytes[0] = tagOf(number, varint);
  writeVarint(value, bytes, 1);
  return bytes;
}

/**
 * Encodes a create request that resumes a watch at `startRevision` under its old ID. The two fields are simply
 * appended, because in protobuf the last value of a field wins.
 */
export function encodeResumeRequest(body: Buffer, startRevision: number, watchId: number): Buffer {
  return request(1, Buffer.concat([body, field(3, startRevision), field(7, watchId)]));
}

/** Wraps an encoded WatchCreateRequest in a WatchRequest with its gRPC prefix. */
export function encodeCreateRequest(body: Buffer): Buffer {
  return request(1, body);
}

export function encodeCancelRequest(watchId: number): Buffer {
  return request(2, field(1, watchId));
}

export const encodedProgressRequest: Buffer = request(3, Buffer.alloc(0));

/** What a member sends to a watcher whose revision is compacted, with its prefix. */
export function encodeCompactedResponse(watchId: number, revision: number): Buffer {
  const header = etcdserverpb.ResponseHeader.encode(etcdserverpb.ResponseHeader.create({ revision }));
  const framed = Buffer.concat([request(1, header), field(2, watchId), field(4, 1), field(5, revision)]);
  framed.writeUInt32BE(framed.length - 5, 1);
  return framed;
}
