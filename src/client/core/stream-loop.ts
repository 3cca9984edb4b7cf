import { etcdErrors } from "../../platform/base/index.ts";
import { CallLimit, type ClientDeps, ClientError, Status } from "../light/index.ts";

/** Callbacks for a series of streams. */
interface StreamCallbacks<Stream extends { cancel(): void }> {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} if `signal` aborts, or none may be used */
  openStream(signal: AbortSignal): Promise<Stream>;
  /** Resolves when the stream ends. @throws {ClientError} if it breaks */
  serve(stream: Stream): Promise<void>;
  /**
   * Returns the delay before the next stream is opened.
   * @param error - why the last stream broke or failed to open; undefined if the server ended it normally
   * @throws {ClientError} if the error is not retryable
   */
  pauseMsAfter(error: ClientError | undefined): Promise<number>;
  /** Reports a non-retryable error. Not called after `stop`. */
  onFailure(error: Error): void;
}

/** Reopens a stream whenever it ends, as long as it is needed. */
export class StreamLoop<Stream extends { cancel(): void }> {
  readonly #callbacks: StreamCallbacks<Stream>;
  #running: AbortController | undefined;

  constructor(use: StreamCallbacks<Stream>) {
    this.#callbacks = use;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  begin(): void {
    const running = new AbortController();
    this.#running = running;
    this.#run(running.signal).catch((error: unknown) => {
      if (this.#running !== running) return;
      this.#callbacks.onFailure(error instanceof Error ? error : new Error(String(error)));
    });
  }

  /** Opens no more streams; the caller must cancel the open one. */
  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const limit = new CallLimit(this.#callbacks.deps, { signal });
    try {
      while (!signal.aborted) {
        const broken = await this.#serveNext(signal);
        await limit.pause(await this.#callbacks.pauseMsAfter(broken));
      }
    } finally {
      limit.release();
    }
  }

  /** @returns why the stream ended; undefined if the server ended it normally */
  async #serveNext(signal: AbortSignal): Promise<ClientError | undefined> {
    try {
      const stream = await this.#callbacks.openStream(signal);
      if (signal.aborted) stream.cancel();
      else await this.#callbacks.serve(stream);
      return undefined;
    } catch (error) {
      if (error instanceof ClientError) return error;
      throw error;
    }
  }
}

export function isLeaderless(error: ClientError): boolean {
  return error.message === etcdErrors.NoLeader.message;
}

/** Whether the error is not retryable: the server is reachable, and a new stream would fail the same way. */
export function isHalting(error: ClientError): boolean {
  if (isLeaderless(error)) return true;
  return !error.isFromLearner && error.code !== Status.unavailable && error.code !== Status.internal;
}
