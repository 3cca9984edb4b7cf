import { etcdserverpb, type mvccpb } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";

const { ResponseHeader, WatchResponse } = etcdserverpb;
type Event = mvccpb.Event;
type Header = etcdserverpb.ResponseHeader;

export const noWatchId = -1n;

/** Events of one response, encoded once for all watchers that get them. */
export class Delivery {
  readonly #header: Buffer;
  readonly #events: readonly Event[];
  readonly #firstRevision: number;
  readonly lastRevision: number;
  /** These maps cache the encoded events, indexed by the first revision that a watcher needs. */
  readonly #whole = new Map<number, Buffer>();
  readonly #parts = new Map<number, Buffer[]>();

  constructor({ header, events }: etcdserverpb.WatchResponse) {
    this.#header = encodeHeader(header);
    this.#events = events;
    this.#firstRevision = readRevision(events[0]);
    this.lastRevision = readRevision(events.at(-1));
  }

  /**
   * Returns the responses that carry the events from the watcher's `nextRevision` on. Large responses are fragmented if
   * the watcher allows it. The result is empty if the watcher already has all events.
   */
  responsesFor(watcher: {
    readonly idField: Buffer;
    readonly nextRevision: number;
    readonly allowsFragments: boolean;
  }): readonly (readonly Buffer[])[] {
    const { nextRevision, idField, allowsFragments } = watcher;
    if (nextRevision > this.lastRevision) return [];
    const from = Math.max(nextRevision, this.#firstRevision);
    const events = () => this.#events.filter((event) => readRevision(event) >= from);
    if (!allowsFragments) {
      return [[this.#header, idField, this.#whole.getOrInsertComputed(from, () => encodeEvents(events()))]];
    }
    const parts = this.#parts.getOrInsertComputed(from, () => inParts(events()));
    return parts.map((part, n) => [this.#header, idField, n < parts.length - 1 ? fragmentField : nothing, part]);
  }
}

const nothing = Buffer.alloc(0);
const fragmentField = WatchResponse.encode(WatchResponse.create({ fragment: true }));

function readRevision(event: Event | undefined): number {
  return event?.kv?.modRevision ?? 0;
}

function encodeEvents(events: readonly Event[]): Buffer {
  return WatchResponse.encode(WatchResponse.create({ events }));
}

function encodeHeader(header: Header | undefined): Buffer {
  return WatchResponse.encode(WatchResponse.create({ header: header ?? ResponseHeader.create() }));
}

export function encodeWatchId(watchId: bigint): Buffer {
  return WatchResponse.encode(WatchResponse.create({ watchId }));
}

/** Splits events into fragments below `fragmentBytes`. A single larger event gets a fragment of its own. */
function inParts(events: readonly Event[]): Buffer[] {
  if (WatchResponse.size(WatchResponse.create({ events })) < proxyLimits.fragmentBytes) return [encodeEvents(events)];
  const parts: Buffer[] = [];
  let pieces: Buffer[] = [];
  let bytes = 0;
  for (const event of events) {
    const encoded = encodeEvents([event]);
    if (bytes > 0 && bytes + encoded.length >= proxyLimits.fragmentBytes) {
      parts.push(Buffer.concat(pieces));
      pieces = [];
      bytes = 0;
    }
    pieces.push(encoded);
    bytes += encoded.length;
  }
  return [...parts, Buffer.concat(pieces)];
}
