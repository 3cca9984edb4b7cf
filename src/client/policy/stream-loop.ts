import { CallLimit, type ClientDeps } from "./call-limit.ts";
import { ClientError } from "./client-error.ts";
import { policyLimits } from "./limits.ts";
import { backoffMs, isLeaderless, isStreamOutage } from "./retry-rules.ts";

/** Callbacks for a series of streams. */
interface StreamCallbacks<Stream extends { cancel(): void }> {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} if `signal` aborts, or none may be used */
  openStream(signal: AbortSignal): Promise<Stream>;
  /** Resolves when the stream ends. @throws {ClientError} if it breaks */
  serve(stream: Stream, signal: AbortSignal): Promise<void>;
  /** Whether the next stream gets a new token, which would cure this error. @default never */
  isCuredByLogin?(error: ClientError): boolean;
  /** How many streams in a row may end for lack of a leader before that error is final. @default any number */
  readonly leaderlessMax?: number | undefined;
  /** Reports a non-retryable error. Not called after `stop`. */
  onFailure(error: Error): void;
}

/** Reopens a stream after every outage and every expired token, as long as it is needed. */
export class StreamLoop<Stream extends { cancel(): void }> {
  readonly #callbacks: StreamCallbacks<Stream>;
  #running: AbortController | undefined;
  /** The rejections since a server last accepted a request. */
  #rejections = { logins: 0, leaderless: 0 };

  constructor(use: StreamCallbacks<Stream>) {
    this.#callbacks = use;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  begin(): void {
    const running = new AbortController();
    this.#running = running;
    this.accepted();
    this.#run(running.signal).catch((error: unknown) => {
      if (this.#running !== running) return;
      this.#callbacks.onFailure(error instanceof Error ? error : new Error(String(error)));
    });
  }

  /** Call this when a server has accepted a request on the stream. */
  accepted(): void {
    this.#rejections = { logins: 0, leaderless: 0 };
  }

  /** Opens no more streams; the caller must cancel the open one. */
  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { deps } = this.#callbacks;
    const limit = new CallLimit(deps, { signal });
    try {
      for (let failures = 0; ; failures++) {
        const beganMs = deps.monotonicMs();
        const error = await this.#serveNext(signal);
        if (signal.aborted) return;
        if (error !== undefined && !this.#mayReopen(error)) throw error;
        // Only time resets the backoff, because an overloaded server may accept each stream and then drop it.
        if (deps.monotonicMs() - beganMs >= policyLimits.backoffMsMax) failures = 0;
        await limit.pause(backoffMs(failures, deps.fraction()));
      }
    } finally {
      limit.release();
    }
  }

  #mayReopen(error: ClientError): boolean {
    const { leaderlessMax = Number.POSITIVE_INFINITY } = this.#callbacks;
    if (this.#callbacks.isCuredByLogin?.(error) === true) return ++this.#rejections.logins <= policyLimits.loginsMax;
    return isLeaderless(error) ? ++this.#rejections.leaderless <= leaderlessMax : isStreamOutage(error);
  }

  /** @returns why the stream ended; undefined if the server ended it normally */
  async #serveNext(signal: AbortSignal): Promise<ClientError | undefined> {
    try {
      const stream = await this.#callbacks.openStream(signal);
      if (signal.aborted) stream.cancel();
      else await this.#callbacks.serve(stream, signal);
      return undefined;
    } catch (error) {
      if (error instanceof ClientError) return error;
      throw error;
    }
  }
}
