import { type Clock, errorMessage, type Logger, type MonotonicMs } from "../../../platform/base/index.ts";
import type { UrlPicker } from "../http/client.ts";
import type { PeerMetrics } from "../port.ts";

/** A member is reachable while both of its streams, msgapp and message, are open. */
const streamsWhenReachable = 2;

interface ReachabilityDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
  readonly picker: UrlPicker;
  /** Called when the member's process has exited. See `PeerHandler.gone`. */
  readonly onGone: () => void;
}

/**
 * Tracks whether a member is reachable, which means that both streams from it are open. It also detects that the
 * member's process is gone: its streams broke, and all its URLs refuse connections. Each change is logged once.
 */
export class Reachability {
  readonly #peerId: string;
  readonly #deps: ReachabilityDeps;
  #openStreams = 0;
  #sinceMs: MonotonicMs | undefined;
  #failure: string | undefined;
  /**
   * URLs that have refused a connection since the streams from the member, or those to it, broke. undefined while
   * refusals are not tracked: a stream has opened since, or none has since the member was reported gone.
   */
  #refusing: Set<string> | undefined;
  /** The member has opened a stream for reading since it was last reported gone. */
  #hasAttached = false;

  constructor(peerId: string, deps: ReachabilityDeps) {
    this.#peerId = peerId;
    this.#deps = deps;
  }

  get sinceMs(): MonotonicMs | undefined {
    return this.#sinceMs;
  }

  /** Why the last attempt to open a stream failed; undefined if it succeeded. */
  get failure(): string | undefined {
    return this.#failure;
  }

  streamOpened(): void {
    this.#failure = undefined;
    this.#refusing = undefined;
    if (++this.#openStreams < streamsWhenReachable) return;
    const { clock, metrics, logger } = this.#deps;
    this.#sinceMs = clock.monotonicMs();
    metrics.active(this.#peerId, true);
    logger.info("peer became active", { "peer-id": this.#peerId });
  }

  /** No `reason` means that this member closed the stream deliberately. */
  streamClosed(reason?: string): void {
    if (--this.#openStreams === 0 && reason !== undefined) this.#refusing = new Set();
    if (this.#sinceMs === undefined) return;
    const { metrics, logger } = this.#deps;
    this.#sinceMs = undefined;
    metrics.active(this.#peerId, false);
    if (reason === undefined) return;
    logger.warn("peer became inactive (message send to peer failed)", { "peer-id": this.#peerId, error: reason });
  }

  /** The member has opened a stream to read this member's messages, so its process runs. */
  attached(): void {
    this.#hasAttached = true;
    this.#refusing = undefined;
  }

  /**
   * The last stream that the member read has closed. This may be the only sign of its exit: a process can start, become
   * the leader through the pipeline, and exit between two dials of this member.
   */
  detached(): void {
    if (this.#hasAttached && this.#openStreams === 0) this.#refusing ??= new Set();
  }

  /** No stream could be opened at `url`. */
  dialFailed(url: string, cause: unknown): void {
    const error = cause instanceof AggregateError ? cause.errors[0] : cause;
    this.#failure = errorMessage(error);
    const refusing = this.#refusing;
    if (refusing === undefined) return;
    if (!isConnectionRefused(cause)) {
      refusing.delete(url);
      return;
    }
    refusing.add(url);
    const { picker, logger, onGone } = this.#deps;
    if (!picker.all.every((one) => refusing.has(one))) return;
    this.#refusing = undefined;
    this.#hasAttached = false;
    logger.warn("peer is gone: all of its URLs refuse connections", { "peer-id": this.#peerId });
    onGone();
  }
}

/**
 * True if the other machine said that nobody listens there. A name with several addresses counts only if all of them
 * refuse; Node then returns an AggregateError with an error for each.
 */
export function isConnectionRefused(cause: unknown): boolean {
  if (cause instanceof AggregateError) return cause.errors.length > 0 && cause.errors.every(isConnectionRefused);
  return cause instanceof Error && "code" in cause && cause.code === "ECONNREFUSED";
}
