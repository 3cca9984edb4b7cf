import type { ClientRequest, IncomingMessage } from "node:http";
import {
  afterAbout,
  type Clock,
  errorMessage,
  formatHexId,
  type LogFields,
  type Logger,
  type MonotonicMs,
  type Timer,
} from "../../../platform/base/index.ts";
import type { ReceivedMessage } from "../../../raft/index.ts";
import type { StreamDecoder } from "../codec/msgapp.ts";
import { PeerProtocolError } from "../codec/msgapp.ts";
import type { PeerDialer, UrlPicker } from "../http/client.ts";
import { peerUrl } from "../http/client.ts";
import {
  clusterIdHeader,
  isSameCluster,
  type PeerIdentity,
  parseStoreKind,
  readHeader,
  rejections,
  requestHeaders,
  storeKindHeaders,
} from "../http/identity.ts";
import { dialRetryFirstMs, dialRetryLongestMs, dialRetryRefusedMs, dialTimeoutMs, firstContactMs } from "../limits.ts";
import type { StoreKind } from "../port.ts";
import type { Reachability } from "./reachability.ts";
import { isConnectionRefused } from "./reachability.ts";

/** The two streams, as named in their paths. */
export type StreamKind = "msgapp" | "message";

interface StreamReaderOptions {
  readonly kind: StreamKind;
  readonly peerId: bigint;
  readonly own: PeerIdentity;
  readonly picker: UrlPicker;
  readonly reachability: Reachability;
  /** A new connection starts with a new decoder. */
  readonly decoder: () => StreamDecoder;
  readonly timeoutMs: number;
  readonly deliver: (message: ReceivedMessage) => void;
  readonly onReceived: (bytes: number) => void;
  /** Receives the kind of store that the member announces in the stream's response headers. */
  readonly onStoreKind: (kind: StoreKind) => void;
  /** Called when a peer reports that the local member was removed from the cluster. */
  readonly onRemoved: () => void;
  readonly deps: { readonly clock: Clock; readonly logger: Logger; readonly dial: PeerDialer };
}

/** One connection, from the dial to its end. */
interface Attempt {
  readonly request: ClientRequest;
  readonly url: string;
}

type State =
  | { readonly kind: "waiting"; readonly timer: Timer }
  | { readonly kind: "dialling"; readonly attempt: Attempt; readonly timer: Timer }
  | {
      readonly kind: "reading";
      readonly attempt: Attempt;
      timer: Timer;
      readonly openedMs: MonotonicMs;
      lastReadMs: MonotonicMs;
    }
  | { readonly kind: "stopped" };

/** Maximum number of different reasons logged while a stream cannot be opened. */
const warningsPerOutageMax = 8;

/** A response that is not a stream is read up to this length, for its reason. */
const reasonCharactersMax = 256;

/**
 * Reads one stream of another member: dials it, and dials again when it breaks or falls silent, as long as the member
 * is known. Each reason of failure is logged once.
 */
export class StreamReader {
  readonly #options: StreamReaderOptions;
  #state: State = { kind: "stopped" };
  #retryMs = dialRetryFirstMs;
  readonly #sinceMs: MonotonicMs;
  #wasOpen = false;
  #hasLoggedWaiting = false;
  /** Reasons logged since the stream was last open. */
  readonly #loggedErrors = new Set<string>();

  constructor(options: StreamReaderOptions) {
    this.#options = options;
    this.#sinceMs = options.deps.clock.monotonicMs();
    this.#dial();
  }

  stop(): void {
    const state = this.#state;
    this.#state = { kind: "stopped" };
    if (state.kind === "stopped") return;
    state.timer.cancel();
    if (state.kind === "waiting") return;
    state.attempt.request.destroy();
    if (state.kind === "reading") this.#options.reachability.streamClosed();
  }

  #dial(): void {
    const { picker, deps } = this.#options;
    const url = picker.pick();
    if (url === undefined) {
      this.#retry(dialRetryLongestMs);
      return;
    }
    const request = this.#request(url);
    if (request === undefined) return;
    const attempt: Attempt = { request, url };
    const timer = deps.clock.after(dialTimeoutMs, () => {
      this.#ended(attempt, `no response within ${dialTimeoutMs} ms`);
    });
    this.#state = { kind: "dialling", attempt, timer };
    request.on("error", (error) => this.#ended(attempt, error));
    request.on("close", () => this.#ended(attempt, "closed by the remote"));
    request.on("response", (response) => this.#onResponse(attempt, response));
    request.end();
  }

  /** Creates the stream request. If the URL is unusable, schedules a retry at the next URL and returns undefined. */
  #request(url: string): ClientRequest | undefined {
    const { kind, own, peerId, picker, deps } = this.#options;
    try {
      return deps.dial(peerUrl(url, `/raft/stream/${kind}/${formatHexId(own.memberId)}`), {
        method: "GET",
        headers: { ...requestHeaders(own), ...storeKindHeaders, "X-Raft-To": formatHexId(peerId) },
        pool: "none",
      });
    } catch (error) {
      this.#warnOnce(url, errorMessage(error));
      picker.failed(url);
      this.#retry(dialRetryLongestMs);
      return undefined;
    }
  }

  #onResponse(attempt: Attempt, response: IncomingMessage): void {
    if (!this.#isCurrent(attempt)) return;
    if (response.statusCode === 200) {
      this.#opened(attempt, response);
      return;
    }
    let reason = "";
    response.setEncoding("latin1");
    response.on("error", (error) => this.#ended(attempt, error));
    response.on("data", (text: string) => {
      if (reason.length < reasonCharactersMax) reason += text;
    });
    response.on("end", () => this.#refused(attempt, response, reason.trim()));
  }

  #refused(attempt: Attempt, { statusCode, headers }: IncomingMessage, reason: string): void {
    if (!this.#isCurrent(attempt)) return;
    const { own, onRemoved } = this.#options;
    if (statusCode === 410 && isSameCluster(headers, own)) {
      this.#ended(attempt, "this member was removed from the cluster", dialRetryRefusedMs);
      onRemoved();
    } else if (reason === rejections.clusterIdMismatch) {
      const theirs = readHeader(headers, clusterIdHeader) ?? "unknown";
      this.#ended(attempt, `${reason}: the remote's is ${theirs}`, dialRetryRefusedMs);
    } else if (reason === rejections.incompatibleVersion || reason === rejections.clone) {
      this.#ended(attempt, reason, dialRetryRefusedMs);
    } else {
      this.#ended(attempt, `responded with ${statusCode}: ${reason}`);
    }
  }

  #opened(attempt: Attempt, response: IncomingMessage): void {
    const { deps, decoder, reachability, onReceived } = this.#options;
    this.#cancelTimer();
    const reading: State = {
      kind: "reading",
      attempt,
      timer: this.#silenceTimer(attempt, this.#options.timeoutMs),
      openedMs: deps.clock.monotonicMs(),
      lastReadMs: deps.clock.monotonicMs(),
    };
    this.#state = reading;
    this.#loggedErrors.clear();
    this.#wasOpen = true;
    deps.logger.debug("established TCP streaming connection with remote peer", this.#fields());
    reachability.streamOpened();
    this.#options.onStoreKind(parseStoreKind(response.headers));
    const decode = decoder();
    response.on("data", (chunk: Buffer) => {
      reading.lastReadMs = deps.clock.monotonicMs();
      onReceived(chunk.length);
      this.#take(attempt, decode, chunk);
    });
    response.on("error", (error) => this.#ended(attempt, error));
    response.on("end", () => this.#ended(attempt, "closed by the remote"));
  }

  #take(attempt: Attempt, decoder: StreamDecoder, chunk: Buffer): void {
    try {
      decoder.push(chunk, (message) => {
        if (this.#isCurrent(attempt)) this.#options.deliver(message);
      });
    } catch (error) {
      if (!(error instanceof PeerProtocolError)) throw error;
      this.#ended(attempt, error);
    }
  }

  /** The check is deferred with `soon`, so that data that arrived while this process was suspended is read first. */
  #silenceTimer(attempt: Attempt, waitMs: number): Timer {
    const { clock } = this.#options.deps;
    return afterAbout(clock, waitMs, () => clock.soon(() => this.#checkIdle(attempt)));
  }

  #checkIdle(attempt: Attempt): void {
    const state = this.#state;
    if (state.kind !== "reading" || state.attempt !== attempt) return;
    const silentMs = this.#options.deps.clock.monotonicMs() - state.lastReadMs;
    const { timeoutMs } = this.#options;
    if (silentMs >= timeoutMs) this.#ended(attempt, `silent for ${timeoutMs} ms`);
    else state.timer = this.#silenceTimer(attempt, timeoutMs - silentMs);
  }

  /** The attempt failed, or the stream broke. */
  #ended(attempt: Attempt, cause: string | Error, retryMs = this.#retryMs): void {
    const state = this.#state;
    if (!this.#isCurrent(attempt)) return;
    this.#cancelTimer();
    attempt.request.destroy();
    const { picker, reachability } = this.#options;
    picker.failed(attempt.url);
    const reason = typeof cause === "string" ? cause : cause.message;
    if (state.kind === "reading") {
      this.#broke(state.openedMs, reason, retryMs);
      return;
    }
    if (isConnectionRefused(cause) && this.#isExpected()) this.#logWaiting(attempt.url, reason);
    else this.#warnOnce(attempt.url, reason);
    this.#retry(retryMs);
    reachability.dialFailed(attempt.url, cause);
  }

  /** Handles the loss of an open stream. Redialling at once quickly reveals whether the member's process is gone. */
  #broke(openedMs: MonotonicMs, reason: string, retryMs: number): void {
    const { deps, reachability } = this.#options;
    deps.logger.warn("lost TCP streaming connection with remote peer", { ...this.#fields(), error: reason });
    reachability.streamClosed(reason);
    // A stream that breaks right after opening is dialled no more often than one that cannot be opened.
    if (deps.clock.monotonicMs() - openedMs < dialRetryLongestMs) {
      this.#retry(retryMs);
      return;
    }
    this.#retryMs = dialRetryFirstMs;
    this.#dial();
  }

  /** Whether a refused connection is still expected, because the other member may not have started yet. */
  #isExpected(): boolean {
    const { clock } = this.#options.deps;
    return !this.#wasOpen && clock.monotonicMs() - this.#sinceMs < firstContactMs;
  }

  #logWaiting(url: string, error: string): void {
    if (this.#hasLoggedWaiting) return;
    this.#hasLoggedWaiting = true;
    const fields = { ...this.#fields(), url, error };
    this.#options.deps.logger.info("waiting for a remote peer to listen", fields);
  }

  #warnOnce(url: string, error: string): void {
    if (this.#loggedErrors.has(error) || this.#loggedErrors.size >= warningsPerOutageMax) return;
    this.#loggedErrors.add(error);
    const fields = { ...this.#fields(), url, error };
    this.#options.deps.logger.warn("failed to open a stream of a remote peer", fields);
  }

  #retry(waitMs: number): void {
    this.#retryMs = Math.min(2 * this.#retryMs, dialRetryLongestMs);
    const timer = this.#options.deps.clock.after(waitMs, () => this.#dial());
    this.#state = { kind: "waiting", timer };
  }

  #isCurrent(attempt: Attempt): boolean {
    const state = this.#state;
    return (state.kind === "dialling" || state.kind === "reading") && state.attempt === attempt;
  }

  #cancelTimer(): void {
    if (this.#state.kind !== "stopped") this.#state.timer.cancel();
  }

  #fields(): LogFields {
    const { kind, own, peerId } = this.#options;
    return {
      "stream-reader-type": kind,
      "local-member-id": formatHexId(own.memberId),
      "remote-peer-id": formatHexId(peerId),
    };
  }
}
