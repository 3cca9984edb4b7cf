// A quiet watch would resume at the revision of its last event, which is compacted sooner or later. It would then fail
// after a failover although it has missed nothing. Regular progress requests move its position forward.
import {
  backoffMs,
  type CallLimit,
  ClientError,
  hasOrderedProgress,
  isStaleToken,
  isStreamOutage,
  policyLimits,
} from "../../policy/index.ts";
import { streamLimits } from "../limits.ts";
import type { WatchStream } from "./watch-stream.ts";
import type { WatchSubscription } from "./watch-subscription.ts";

async function fetchWithRetries(limit: CallLimit, fetchVersion: () => Promise<string>): Promise<string> {
  for (let failures = 1; ; failures++) {
    try {
      return await fetchVersion();
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if (!isStreamOutage(error) && !(isStaleToken(error.message) && failures <= policyLimits.loginsMax)) throw error;
      await limit.pause(backoffMs(failures, limit.deps.fraction()));
    }
  }
}

/** The progress requests of one stream. */
export class ProgressTracker {
  readonly #stream: WatchStream<WatchSubscription>;
  /**
   * The number of requests before each watch was confirmed. Their responses may arrive later, and do not cover it.
   * Servers skip some requests, so the nth response belongs to the nth request or a later one.
   */
  readonly #requestsBefore = new WeakMap<WatchSubscription, number>();
  #requests = 0;
  #responses = 0;
  /** The number of responses that readers have requested and not received. */
  #wanted = 0;
  #isOrdered = false;

  constructor(stream: WatchStream<WatchSubscription>) {
    this.#stream = stream;
  }

  /** @throws {ClientError} when the limit ends, or if the server does not tell its version */
  async run(limit: CallLimit, fetchVersion: () => Promise<string>): Promise<void> {
    const { progressMs, progressMsMax } = streamLimits;
    await limit.pause(progressMs);
    this.#isOrdered = hasOrderedProgress(await fetchWithRetries(limit, fetchVersion));
    for (let pauseMs: number = progressMs; this.#isOrdered;) {
      const responses = this.#responses;
      if (this.#stream.active.size > 0) this.#request();
      await limit.pause(pauseMs);
      pauseMs = this.#responses > responses ? progressMs : Math.min(2 * pauseMs, progressMsMax);
    }
  }

  get isAwaited(): boolean {
    return this.#wanted > 0;
  }

  confirmed(watch: WatchSubscription): void {
    this.#requestsBefore.set(watch, this.#requests);
  }

  requestForReaders(): void {
    this.#wanted++;
    this.#request();
  }

  /** @returns whether the readers get the response */
  onResponse(revision: number): boolean {
    this.#responses++;
    for (const watch of this.#isOrdered ? this.#stream.active.values() : []) {
      if (this.#responses > this.#requestsBefore.get(watch)!) watch.advance(revision);
    }
    if (this.#wanted === 0) return false;
    this.#wanted--;
    return true;
  }

  #request(): void {
    this.#requests++;
    this.#stream.requestProgress();
  }
}
