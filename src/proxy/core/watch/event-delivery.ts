import { assert, type Reservation } from "../../../platform/base/index.ts";
import type { MemberStream } from "../calls/member-stream.ts";
import { type Events, RevisionScanner, trimEvents } from "./watch-messages.ts";
import type { FeedClient, FeedWatch, Watcher } from "./watcher.ts";

interface DeliveringFeed {
  readonly clients: ReadonlySet<FeedClient>;
  readonly memory: Reservation;
  readonly bufferBytesMax: number;
  /** All watchers of the watch have a response with this many events. */
  onDelivered(watch: FeedWatch, lastRevision: number, count: number): void;
  /** The watch has missed a response. */
  discard(watch: FeedWatch): void;
}

/** A response that arrives in fragments or pieces is either passed on at its client's pace, or buffered first. */
type Response =
  | { readonly kind: "passing"; readonly watch: FeedWatch; readonly watcher: Watcher }
  | { readonly kind: "buffering"; readonly watch: FeedWatch; readonly parts: Events[]; bytes: number };

/**
 * Gives the events of a feed to its watchers. A response is passed on only if nobody else would have to wait for its
 * client. Otherwise each watcher gets all of it at once, so that a slow client can leave between any two responses.
 */
export class EventDelivery {
  readonly #feed: DeliveringFeed;
  #response: Response | undefined;

  constructor(feed: DeliveringFeed) {
    this.#feed = feed;
  }

  /** Whether a client has only a part of a response. It cannot continue on another stream then. */
  get isPassing(): boolean {
    return this.#response?.kind === "passing";
  }

  onEvents(watch: FeedWatch, events: Events): void {
    const response = this.#begin(watch);
    if (response.kind === "passing") {
      response.watcher.client.onEvents(response.watcher, events);
      this.#endPart(response, events);
      return;
    }
    response.parts.push(events);
    response.bytes += events.after.length;
    this.#feed.memory.charge(events.after.length);
    if (!events.isFragment) this.#distribute(response, events.lastRevision);
    else if (response.bytes > this.#feed.bufferBytesMax) this.#separate(watch);
  }

  /** `start` is the beginning of a message of this length, and `head` is its content. */
  onLarge(watch: FeedWatch, large: { stream: MemberStream; start: Buffer; head: Events; length: number }): void {
    const { stream, start, head, length } = large;
    const response = this.#begin(watch);
    if (response.kind === "buffering") {
      if (response.bytes + length > this.#feed.bufferBytesMax) this.#separate(watch);
      else stream.readWhole(start);
      return;
    }
    const { watcher } = response;
    const scanner = new RevisionScanner();
    const onComplete = (): void => {
      if (this.#response !== response) return;
      const events = { lastRevision: scanner.lastRevision, isFragment: head.isFragment };
      watcher.client.onSent(watcher, events);
      this.#endPart(response, events);
    };
    const observer = { onPiece: (piece: Buffer) => scanner.push(piece), onComplete };
    watcher.client.onLarge(stream.passLarge(Buffer.concat([head.before, watcher.idField!, head.after]), observer));
  }

  /** Drops the watch's incomplete response, if it has one. */
  forget(watch: FeedWatch): void {
    if (this.#response?.watch !== watch) return;
    if (this.#response.kind === "buffering") this.#feed.memory.shrink(this.#response.bytes);
    this.#response = undefined;
  }

  #begin(watch: FeedWatch): Response {
    const [watcher] = watch.watchers;
    const isAlone = this.#feed.clients.size === 1 && watch.watchers.size === 1;
    this.#response ??=
      isAlone && watcher!.clientRevision <= watch.position.nextRevision
        ? { kind: "passing", watch, watcher: watcher! }
        : { kind: "buffering", watch, parts: [], bytes: 0 };
    assert(this.#response.watch === watch, "a member sends no other events between fragments");
    return this.#response;
  }

  #endPart({ watch }: Response, { lastRevision, isFragment }: Pick<Events, "lastRevision" | "isFragment">): void {
    if (isFragment) return;
    this.forget(watch);
    this.#feed.onDelivered(watch, lastRevision, 0);
  }

  #distribute({ watch, parts, bytes }: Response & { kind: "buffering" }, lastRevision: number): void {
    this.forget(watch);
    for (const watcher of watch.watchers) {
      const { client, clientRevision } = watcher;
      if (this.#feed.clients.size > 1 && !client.canQueue(bytes)) client.separate("slow client");
      else {
        // A watcher that has just joined may already have some of these events.
        for (const part of parts)
          if (part.lastRevision >= clientRevision) client.onEvents(watcher, trimEvents(part, clientRevision));
      }
    }
    this.#feed.onDelivered(
      watch,
      lastRevision,
      parts.reduce((sum, { count }) => sum + count, 0),
    );
  }

  /** Each watcher then gets the response from a watch of its own. */
  #separate(watch: FeedWatch): void {
    for (const { client } of watch.watchers) client.separate("large response");
    this.#feed.discard(watch);
  }
}
