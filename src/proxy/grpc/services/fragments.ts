import { Holding, type Reservation } from "../../../platform/base/index.ts";
import { etcdserverpb, type mvccpb } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";

type WatchResponse = etcdserverpb.WatchResponse;

/**
 * Joins the fragments of a watch response. With a namespace, the proxy requests fragments, because it could not convert
 * an unfragmented message that is too large for its memory.
 */
export class Fragments {
  readonly #bytesMax: number;
  #events: mvccpb.Event[] = [];
  #bytes = 0;
  #holding: Holding | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Buffers a fragment.
   * @param memory - the reservation of one watcher, which is charged for the buffered events
   * @returns all events after the last fragment. Before that, complete revisions are returned early if the buffer
   *   exceeds its limit or memory is short, and "too large" means that a single revision exceeds it.
   */
  add(response: WatchResponse, memory: Reservation): readonly mvccpb.Event[] | "too large" {
    for (const event of response.events) this.#events.push(event);
    this.#bytes += countBytes(response.events);
    if (!response.fragment) return this.clear();
    let complete: mvccpb.Event[] = [];
    if (this.#bytes > this.#bytesMax || memory.isShort) {
      const revision = this.#events.at(-1)?.kv?.modRevision;
      complete = this.#events.splice(
        0,
        this.#events.findIndex(({ kv }) => kv?.modRevision === revision),
      );
      this.#bytes -= countBytes(complete);
      if (this.#bytes > this.#bytesMax) return "too large";
    }
    this.#holding?.set(0);
    this.#holding = new Holding(memory);
    this.#holding.set(this.#bytes);
    return complete;
  }

  /** @returns the events that were held */
  clear(): readonly mvccpb.Event[] {
    const events = this.#events;
    this.#events = [];
    this.#bytes = 0;
    this.#holding?.set(0);
    return events;
  }
}

function countBytes(events: readonly mvccpb.Event[]): number {
  const { WatchResponse } = etcdserverpb;
  return WatchResponse.size(WatchResponse.create({ events })) + events.length * proxyLimits.eventBytes;
}
