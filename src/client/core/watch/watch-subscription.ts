import { assert } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { ClientError, Status } from "../../light/index.ts";
import { streamLimits } from "../limits.ts";
import { responseBytes } from "./response-bytes.ts";
import { createRequest, type WatchOptions } from "./watch-options.ts";
import type { ResumableWatch, WatchState } from "./watch-stream.ts";

type WatchResponse = etcdserverpb.WatchResponse;

/** One watch of a user: its position, and the responses that its reader has not read yet. */
export class WatchSubscription implements ResumableWatch {
  readonly options: WatchOptions;
  state: WatchState = { kind: "waiting" };
  /**
   * The revision at which the watch resumes after its stream breaks. For a watch without a start revision, it is 0
   * until the server has confirmed the watch.
   */
  nextRevision: number;
  /** The cluster that has served this watch, or 0n. Some proxies do not report it. */
  clusterId = 0n;
  /** A revision that this cluster is known to have reached. It differs from the position if that is in the future. */
  reachedRevision = 0;
  readonly #onDrained: () => void;
  readonly #queue: WatchResponse[] = [];
  #queueBytes = 0;
  #fragments: WatchResponse[] = [];
  #fragmentBytes = 0;
  #wasCreated = false;
  /** The reader gets this error after the queued responses. */
  #error: Error | undefined;
  #reader: (() => void) | undefined;

  /** `onDrained` is called whenever the reader has emptied the queue. */
  constructor(options: WatchOptions, onDrained: () => void) {
    this.options = options;
    this.nextRevision = options.startRevision ?? 0;
    this.#onDrained = onDrained;
  }

  get isFull(): boolean {
    const { watchQueueBytes, watchQueueResponses } = streamLimits;
    return this.#queueBytes > watchQueueBytes || this.#queue.length >= watchQueueResponses;
  }

  createRequest(): etcdserverpb.WatchRequest {
    return createRequest(this.options, this.nextRevision);
  }

  /**
   * Joins a response that the server sends in fragments, so that a revision is delivered completely or not at all.
   * @returns the complete response, or undefined while more fragments follow
   * @throws {ClientError} if it grows too large
   */
  joinFragments(response: WatchResponse): WatchResponse | undefined {
    if (!response.fragment && this.#fragments.length === 0) return response;
    this.#fragmentBytes += responseBytes(response);
    if (this.#fragmentBytes > streamLimits.joinedBytes) {
      const message = `fragments of one response have more than ${streamLimits.joinedBytes} bytes`;
      throw new ClientError({ code: Status.resourceExhausted, message });
    }
    this.#fragments.push(response);
    if (response.fragment) return undefined;
    const events = this.#fragments.flatMap((fragment) => fragment.events);
    this.dropFragments();
    return etcdserverpb.WatchResponse.create({ ...response, events });
  }

  dropFragments(): void {
    this.#fragments = [];
    this.#fragmentBytes = 0;
  }

  /** Handles the server's confirmation. A watch without a start revision begins after the revision in its header. */
  created(response: WatchResponse): void {
    const { clusterId = 0n, revision = 0 } = response.header ?? {};
    if (this.nextRevision === 0) this.nextRevision = revision + 1;
    // Upstream's proxy makes up headers without a cluster ID, whose revision may be in the future.
    if (clusterId !== 0n) {
      this.clusterId = clusterId;
      this.advance(Math.min(revision, this.nextRevision - 1));
    }
    if (!this.#wasCreated && this.options.createdNotify === true) this.#push(response);
    this.#wasCreated = true;
  }

  /** A complete response for this watch: events, or the server's progress. */
  deliver(response: WatchResponse): void {
    this.advance(response.events.at(-1)?.kv?.modRevision ?? response.header?.revision ?? 0);
    this.#push(response);
  }

  /** All events up to this revision have arrived. */
  advance(revision: number): void {
    this.nextRevision = Math.max(this.nextRevision, revision + 1);
    this.reachedRevision = Math.max(this.reachedRevision, revision);
  }

  /** Delivers the response to a progress request. `ProgressTracker` decides whether it also advances the watch. */
  deliverProgress(response: WatchResponse): void {
    this.#push(response);
  }

  end(error: Error | undefined): void {
    if (this.state.kind === "ended") return;
    this.state = { kind: "ended" };
    this.#error = error;
    this.#reader?.();
  }

  /** The next response; undefined after the end. One reader at a time. @throws {ClientError} why the server ended it */
  async next(): Promise<WatchResponse | undefined> {
    assert(this.#reader === undefined, "a watch has one reader");
    while (this.#queue.length === 0) {
      if (this.state.kind === "ended") {
        if (this.#error !== undefined) throw this.#error;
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
