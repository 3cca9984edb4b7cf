import { assert } from "../../../platform/base/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import { responseBytes } from "./response-bytes.ts";
import type { WatchOptions } from "./watch-options.ts";

type WatchResponse = etcdserverpb.WatchResponse;

/**
 * waiting: to be requested on the next stream or the current one. creating: requested. active: created at the server.
 * paused: cancelled because its reader is slow; resumes at `nextRevision` when everything is read. ended: no more
 * events.
 */
type WatchState =
  | { readonly kind: "waiting" }
  | { readonly kind: "creating" }
  | { readonly kind: "active"; readonly watchId: bigint }
  | { readonly kind: "paused" }
  | { readonly kind: "ended"; readonly error: Error | undefined };

/** One watch of a user: its position, and the responses that its reader has not read yet. */
export class WatchSubscription {
  readonly options: WatchOptions;
  state: WatchState = { kind: "waiting" };
  /**
   * Where it resumes after the stream broke: everything before was delivered or does not concern this watch. 0 until
   * the server has reported the revision for "from now on".
   */
  nextRevision: number;
  readonly #onDrained: () => void;
  readonly #queue: WatchResponse[] = [];
  #queueBytes = 0;
  #wasCreated = false;
  #reader: (() => void) | undefined;

  /** `onDrained`: the reader has read everything. */
  constructor(options: WatchOptions, onDrained: () => void) {
    this.options = options;
    this.nextRevision = options.startRevision ?? 0;
    this.#onDrained = onDrained;
  }

  get isFull(): boolean {
    const { watchQueueBytes, watchQueueResponses } = streamLimits;
    return this.#queueBytes > watchQueueBytes || this.#queue.length >= watchQueueResponses;
  }

  /**
   * The server has created it. The revision in that response is the last one that does not concern a watch "from now
   * on".
   */
  created(response: WatchResponse): void {
    this.state = { kind: "active", watchId: response.watchId };
    if (this.nextRevision === 0) this.nextRevision = (response.header?.revision ?? 0) + 1;
    if (!this.#wasCreated && this.options.createdNotify === true) this.#push(response);
    this.#wasCreated = true;
  }

  /** A complete response for this watch: events, or the server's progress. */
  deliver(response: WatchResponse): void {
    const last = response.events.at(-1)?.kv?.modRevision ?? response.header?.revision ?? 0;
    this.nextRevision = Math.max(this.nextRevision, last + 1);
    this.#push(response);
  }

  /**
   * The response to a progress request. Changes no position: servers before 3.4.25 sent it before events that it claims
   * to cover.
   */
  deliverProgress(response: WatchResponse): void {
    this.#push(response);
  }

  end(error: Error | undefined): void {
    if (this.state.kind === "ended") return;
    this.state = { kind: "ended", error };
    this.#reader?.();
  }

  /** The next response; undefined after the end. One reader at a time. @throws {ClientError} why the server ended it */
  async next(): Promise<WatchResponse | undefined> {
    assert(this.#reader === undefined, "a watch has one reader");
    while (this.#queue.length === 0) {
      if (this.state.kind === "ended") {
        if (this.state.error !== undefined) throw this.state.error;
        return undefined;
      }
      await new Promise<void>((resolve) => {
        this.#reader = resolve;
      });
      this.#reader = undefined;
    }
    const response = this.#queue.shift()!;
    this.#queueBytes -= responseBytes(response);
    if (this.#queue.length === 0) this.#onDrained();
    return response;
  }

  #push(response: WatchResponse): void {
    if (this.state.kind === "ended") return;
    this.#queue.push(response);
    this.#queueBytes += responseBytes(response);
    this.#reader?.();
  }
}
