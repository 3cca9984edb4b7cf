import { type Clock, type Reservation, smallCallBytes } from "../../../../platform/base/index.ts";
import { eventJson, keysRoot, type V2Event, type V2Watcher } from "../../../../store/v2store/index.ts";
import type { HttpRequest, HttpResponse } from "../../../../wire/http/index.ts";
import type { etcdserverpb } from "../../../../wire/protobuf/index.ts";
import type { Member } from "../../../core/index.ts";
import { waitingBytesMax, waitingEventsMax } from "./limits.ts";
import { type Headers, raftHeaders } from "./responses.ts";

/** Serves v2 watches. A client receives either the next event, or a stream with one event per line. */
export class KeyWaits {
  readonly #member: Pick<Member, "raft" | "v2">;
  readonly #clock: Clock;

  constructor(member: Pick<Member, "raft" | "v2">, clock: Clock) {
    this.#clock = clock;
    this.#member = member;
  }

  /** Sends the headers immediately, and the event when it occurs. @throws {V2Error} */
  respond(
    { path, recursive, stream, since }: etcdserverpb.Request,
    { onGone, memory }: Pick<HttpRequest, "onGone" | "memory">,
    { headers, isStillAllowed }: { readonly headers: Headers; isStillAllowed(): boolean },
  ): HttpResponse {
    memory.classify("watches");
    const { v2 } = this.#member;
    const { index } = v2;
    const events = new EventQueue(memory, isStillAllowed);
    const watcher: V2Watcher = {
      path,
      isRecursive: recursive,
      isStream: stream,
      since: since === 0n ? index + 1 : Number(since),
      onEvent: (event) => events.add(event),
      lost: () => events.end(),
    };
    v2.watch(watcher);
    // The queue may have ended already, if the initial events overflowed it.
    events.onEnd(() => v2.unwatch(watcher));
    onGone(() => events.end());
    return {
      status: 200,
      headers: { ...headers, "Content-Type": "application/json", ...raftHeaders(this.#member, index) },
      body: events.lines(stream ? Number.POSITIVE_INFINITY : 1, this.#clock),
    };
  }
}

function countBytes({ node, previous }: V2Event): number {
  // The values are shared with other clients, but their JSON and its encoded copy are not.
  return 2 * ((node.value?.length ?? 0) + (previous?.value?.length ?? 0));
}

/** Buffers events for a client that may be slow. The client's stream ends if an event does not fit. */
class EventQueue {
  readonly #events: V2Event[] = [];
  readonly #memory: Reservation;
  readonly #isAllowed: () => boolean;
  #wake: () => void = () => undefined;
  #whenEnded: () => void = () => undefined;
  #queuedBytes = 0;
  #isEnded = false;

  /** @param isAllowed - checked before each event. A client whose wait ends repeats it, and is then rejected. */
  constructor(memory: Reservation, isAllowed: () => boolean) {
    this.#isAllowed = isAllowed;
    this.#memory = memory;
  }

  onEnd(listener: () => void): void {
    if (this.#isEnded) listener();
    else this.#whenEnded = listener;
  }

  add(event: V2Event): void {
    if (this.#isEnded) return;
    const isFull = this.#events.length >= waitingEventsMax || this.#queuedBytes >= waitingBytesMax;
    if (isFull || !this.#memory.tryGrow(countBytes(event))) {
      this.end();
      return;
    }
    this.#events.push(event);
    this.#queuedBytes += countBytes(event);
    this.#wake();
  }

  /** Accepts no more events. Queued events can still be read. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#whenEnded();
    this.#wake();
  }

  async *lines(countMax: number, clock: Clock): AsyncGenerator<string> {
    try {
      for (let count = 0; count < countMax; count++) {
        while (this.#events.length === 0) {
          if (this.#isEnded) return;
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
        }
        if (!this.#isAllowed()) return;
        const event = this.#events.shift()!;
        this.#queuedBytes -= countBytes(event);
        // One write may wake a thousand clients, so each yields to the event loop before it encodes a large event.
        if (countBytes(event) > smallCallBytes) await clock.yield();
        this.#memory.shrink(countBytes(event));
        yield `${eventJson(event, keysRoot)}\n`;
      }
    } finally {
      this.end();
    }
  }
}
