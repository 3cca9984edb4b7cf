// Reads a WatchResponse without decoding its events.
import { etcdserverpb, Reader } from "../../../wire/protobuf/index.ts";

const { WatchResponse } = etcdserverpb;

/** The watch ID of a rejection, and of the response to a progress request. */
export const noWatchId = -1n;

/** A response with events, in parts that are the same for all its watchers. */
export interface Events {
  /** The encoded fields before and after the watch ID. */
  readonly before: Buffer;
  readonly after: Buffer;
  readonly watchId: number;
  readonly isFragment: boolean;
  readonly count: number;
  readonly firstRevision: number;
  readonly lastRevision: number;
}

const where = "etcdserverpb.WatchResponse";
const varint = (field: number): number => field << 3;
const delimited = (field: number): number => (field << 3) | 2;
const eventTag = delimited(11);
/** The tags that lead to `events.kv.mod_revision`. */
const revisionPath = [eventTag, delimited(2), varint(3)];

function skip(reader: Reader, tag: number): void {
  if ((tag & 7) !== 2) reader.skip(tag, undefined, { name: where, fields: [] });
  else {
    const outer = reader.enter(where);
    reader.at = reader.end;
    reader.leave(outer);
  }
}

/**
 * Returns undefined for a response without events. With `isHead`, `message` is only the start of one: the last revision
 * is then 0, and so is the first if it follows a very long key. Members write the fields in the order of their numbers,
 * so the events come last.
 * @throws {ProtobufError}
 */
export function readEvents(message: Buffer, isHead = false): Events | undefined {
  const reader = new Reader(message);
  let [idStart, idEnd] = [0, 0];
  let [firstAt, lastAt] = [0, 0];
  let watchId = 0;
  let isFragment = false;
  let count = 0;
  while (reader.at < reader.end) {
    const { at } = reader;
    const tag = reader.tag(where);
    if (tag === eventTag) {
      lastAt = reader.at;
      if (count++ === 0) firstAt = lastAt;
      if (isHead) break;
    }
    if (tag === varint(2)) [idStart, watchId, idEnd] = [at, reader.int64Number(where), reader.at];
    else if (tag === varint(7)) isFragment = reader.bool(where);
    else skip(reader, tag);
    // An ID of 0 is not written. Another one goes after the header.
    if (tag === delimited(1) && idEnd === 0) idStart = idEnd = reader.at;
  }
  if (count === 0) return undefined;
  const lastRevision = isHead ? 0 : readModRevision(message, lastAt);
  let firstRevision = count === 1 ? lastRevision : readModRevision(message, firstAt);
  if (isHead) {
    const scanner = new RevisionScanner();
    scanner.push(message);
    ({ firstRevision } = scanner);
  }
  const [before, after] = [message.subarray(0, idStart), message.subarray(idEnd)];
  return { before, after, watchId, isFragment, count, firstRevision, lastRevision };
}

/** The revision in the response's header, which none of its events exceeds. */
export function readHeadRevision({ before }: Events): number {
  return WatchResponse.decode(before).header!.revision;
}

/** Reads `Event.kv.mod_revision`. */
function readModRevision(message: Buffer, eventAt: number): number {
  const reader = new Reader(message, eventAt);
  for (const wanted of revisionPath.slice(1)) {
    reader.enter(where);
    for (let tag = reader.tag(where); tag !== wanted; tag = reader.tag(where)) skip(reader, tag);
  }
  return reader.int64Number(where);
}

/** Leaves out the events before this revision. At least one must remain. */
export function trimEvents(events: Events, firstRevision: number): Events {
  const response = WatchResponse.decode(Buffer.concat([events.before, events.after]));
  const kept = response.events.filter(({ kv }) => kv!.modRevision >= firstRevision);
  return readEvents(WatchResponse.encode({ ...response, events: kept }))!;
}

/** Finds the revisions of a response that passes in pieces. All its fields are varints or have a length. */
export class RevisionScanner {
  firstRevision = 0;
  lastRevision = 0;
  #offset = 0;
  /** Where the enclosing event and key-value end. */
  readonly #ends: number[] = [];
  #tag: number | undefined;
  #skipBytes = 0;
  /** The varint so far, and the weight of its next byte. */
  #value = 0;
  #scale = 1;

  push(piece: Buffer): void {
    let at = this.#skipBytes;
    while (at < piece.length) {
      const byte = piece[at++]!;
      this.#value += (byte & 0x7f) * this.#scale;
      this.#scale *= 0x80;
      if (byte >= 0x80) continue;
      at += this.#onVarint(this.#value, this.#offset + at);
      [this.#value, this.#scale] = [0, 1];
    }
    this.#skipBytes = at - piece.length;
    this.#offset += piece.length;
  }

  /** @returns the number of bytes to skip */
  #onVarint(value: number, offset: number): number {
    const tag = this.#tag;
    this.#tag = tag === undefined ? value : undefined;
    if (tag === undefined) {
      while (offset > (this.#ends.at(-1) ?? offset)) this.#ends.pop();
    } else if (tag !== revisionPath[this.#ends.length]) return (tag & 7) === 2 ? value : 0;
    else if (tag === revisionPath.at(-1)) {
      this.firstRevision ||= value;
      this.lastRevision = value;
    } else this.#ends.push(offset + value);
    return 0;
  }
}

export function encodeResponse(fields: Partial<etcdserverpb.WatchResponse>): Buffer {
  return WatchResponse.encode(WatchResponse.create(fields));
}
