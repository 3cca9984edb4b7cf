// A watch response in pieces, in field order: what all watchers share is encoded only once.
//
//   0a len  ResponseHeader          the same for all responses at one revision
//   10 id                           WatchResponse.watch_id, the watcher's; 0 is omitted
//   38 01                           WatchResponse.fragment, if more of the same revision follows
//   5a len  Event                   for each event, see event.ts
import { emptyBytes, etcdserverpb, sizeVarint64, writeVarint64Before } from "../../wire/protobuf/index.ts";

const { ResponseHeader, WatchResponse } = etcdserverpb;

/** The fields of a response header besides the revision. */
export interface WatchIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly raftTerm: number;
}

/** An encoded WatchResponse, to be sent as one message. The pieces are shared and must not be modified. */
export type WatchPieces = readonly Buffer[];

const fragmentField = Buffer.from([0x38, 0x01]);
export const fragmentFieldBytes: number = fragmentField.length;

/** Watch id of responses that concern no watcher, or one that could not be created. */
export const noWatchId = -1n;

export class ResponseHeaders {
  readonly #identity: () => WatchIdentity;
  #revision = -1;
  #raftTerm = -1;
  #field: Buffer = emptyBytes;

  constructor(identity: () => WatchIdentity) {
    this.#identity = identity;
  }

  header(revision: number): etcdserverpb.ResponseHeader {
    return ResponseHeader.create({ ...this.#identity(), revision });
  }

  /** The encoded header with tag and length. */
  field(revision: number): Buffer {
    const identity = this.#identity();
    if (revision === this.#revision && identity.raftTerm === this.#raftTerm) return this.#field;
    this.#revision = revision;
    this.#raftTerm = identity.raftTerm;
    const header = ResponseHeader.create({ ...identity, revision });
    this.#field = WatchResponse.encode(WatchResponse.create({ header }));
    return this.#field;
  }

  /** A response without events. */
  control(revision: number, fields: Partial<etcdserverpb.WatchResponse>): WatchPieces {
    const header = this.header(revision);
    return [WatchResponse.encode(WatchResponse.create({ ...fields, header }))];
  }
}

export function encodeWatchIdField(id: bigint): Buffer {
  if (id === 0n) return emptyBytes;
  const field = Buffer.alloc(1 + sizeVarint64(id));
  field[0] = 0x10;
  writeVarint64Before(id, field, field.length);
  return field;
}

interface EventsResponse {
  readonly headerField: Buffer;
  readonly idField: Buffer;
  readonly events: readonly Buffer[];
  /** More of the same revision follows. */
  readonly isFragment: boolean;
}

export function eventsResponse(response: EventsResponse): WatchPieces {
  const { headerField, idField, events, isFragment } = response;
  const pieces = [headerField];
  if (idField.length > 0) pieces.push(idField);
  if (isFragment) pieces.push(fragmentField);
  for (const event of events) pieces.push(event);
  return pieces;
}

/**
 * Splits the events into responses that are each below `bytesMax` or have a single event. All but the last are marked
 * as fragments.
 */
export function fragmentedResponses(response: Omit<EventsResponse, "isFragment">, bytesMax: number): WatchPieces[] {
  const { headerField, idField, events } = response;
  const headBytes = headerField.length + idField.length;
  const wholeBytes = events.reduce((sum, event) => sum + event.length, headBytes);
  if (wholeBytes < bytesMax) return [eventsResponse({ ...response, isFragment: false })];

  const responses: WatchPieces[] = [];
  for (let from = 0; from < events.length;) {
    let bytes = headBytes + fragmentField.length + events[from]!.length;
    let to = from + 1;
    while (to < events.length && bytes + events[to]!.length < bytesMax) {
      bytes += events[to++]!.length;
    }
    const isFragment = to < events.length;
    responses.push(eventsResponse({ ...response, events: events.slice(from, to), isFragment }));
    from = to;
  }
  return responses;
}
