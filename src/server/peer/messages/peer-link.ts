import type { ServerResponse } from "node:http";
import {
  assert,
  type Clock,
  errorMessage,
  formatHexId,
  type LogFields,
  type Logger,
  type MonotonicMs,
} from "../../../platform/base/index.ts";
import { type Message, MessageType, type ReceivedMessage } from "../../../raft/index.ts";
import { encodeMessage } from "../codec/message.ts";
import { MessageStreamDecoder, messageStreamEncoder } from "../codec/message-stream.ts";
import {
  type EntryFrames,
  MsgAppDecoder,
  MsgAppEncoder,
  type StreamDecoder,
  type StreamEncoder,
} from "../codec/msgapp.ts";
import { exchange, type PeerDialer, peerUrl, UrlPicker } from "../http/client.ts";
import { isSameCluster, type PeerIdentity, requestHeaders, storeKindHeaders } from "../http/identity.ts";
import type { PeerLogLimiter } from "../http/server.ts";
import { pipelineInFlightMax, pipelineQueueMessagesMax, pipelineTimeoutMs, type StreamTimeouts } from "../limits.ts";
import type { PeerMetrics, StoreKind } from "../port.ts";
import { Reachability } from "./reachability.ts";
import { type StreamKind, StreamReader } from "./stream-reader.ts";
import { StreamWriter } from "./stream-writer.ts";

export interface LinkDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dial: PeerDialer;
  readonly metrics: PeerMetrics;
  readonly logLimiter: PeerLogLimiter;
  readonly timeouts: StreamTimeouts;
}

interface LinkOptions {
  readonly own: PeerIdentity;
  readonly peerId: bigint;
  readonly frames: EntryFrames;
  readonly receive: (message: ReceivedMessage) => void;
  /** Called when messages to the member were dropped. */
  readonly onUnreachable: () => void;
  /** See `PeerHandler.interrupted`. */
  readonly onInterrupted: () => void;
  /** Called when the member's process has exited. See `PeerHandler.gone`. */
  readonly onGone: () => void;
  readonly onRemoved: () => void;
  readonly deps: LinkDeps;
}

/** All connections with one member: two streams that it reads, two that this member reads, and the pipeline. */
export class PeerLink {
  readonly picker: UrlPicker;
  readonly #options: LinkOptions;
  readonly #reachability: Reachability;
  readonly #writers: Readonly<Record<StreamKind, StreamWriter>>;
  readonly #pipeline: Pipeline;
  #isStopping = false;
  readonly #readers: readonly StreamReader[];
  /** The kind of store that the member last announced. It decides the format of snapshots sent to it. */
  storeKind: StoreKind = "upstream";
  /** When the member last requested a vote, and where its log ended. */
  lastVoteRequest: { readonly atMs: MonotonicMs; readonly index: number; readonly term: number } | undefined;

  constructor(urls: readonly string[], options: LinkOptions) {
    const { deps, own, peerId, frames, onGone, onRemoved } = options;
    const hex = formatHexId(peerId);
    this.#options = options;
    this.picker = new UrlPicker(urls);
    this.#reachability = new Reachability(hex, { ...deps, picker: this.picker, onGone });
    this.#writers = {
      msgapp: this.#writer("msgapp", () => new MsgAppEncoder(frames)),
      message: this.#writer("message", () => messageStreamEncoder),
    };
    this.#pipeline = new Pipeline({
      own,
      picker: this.picker,
      deps,
      onRemoved,
      onSent: (bytes) => deps.metrics.sentBytes(hex, bytes),
      onFailed: () => this.#dropped(),
    });
    const ends = { from: peerId, to: own.memberId };
    this.#readers = [
      this.#reader("msgapp", () => new MsgAppDecoder(ends)),
      this.#reader("message", () => new MessageStreamDecoder()),
    ];
  }

  get activeSinceMs(): MonotonicMs | undefined {
    return this.#reachability.sinceMs;
  }

  get failure(): string | undefined {
    return this.#reachability.failure;
  }

  /** Queues a message for the next `flush`, or for the pipeline. */
  add(message: Message): void {
    if (!this.#add(message)) this.#dropped();
  }

  flush(): void {
    this.#writers.msgapp.flush();
    this.#writers.message.flush();
  }

  /** Uses `response` as the outgoing stream to the member. Its headers must have been sent. */
  attach(kind: StreamKind, response: ServerResponse): void {
    this.#writers[kind].attach(response);
    if (this.#writers[kind].isOpen) this.#reachability.attached();
    const { deps } = this.#options;
    deps.logger.debug("established TCP streaming connection with remote peer", this.#writerFields(kind));
  }

  stop(): void {
    this.#isStopping = true;
    for (const reader of this.#readers) reader.stop();
    this.#writers.msgapp.close("stopped");
    this.#writers.message.close("stopped");
    this.#pipeline.stop();
  }

  /** Appends prefer the msgapp stream. Otherwise the message stream is used or, if that is closed, the pipeline. */
  #add(message: Message): boolean {
    assert(message.type !== MessageType.snap, "a snapshot is not sent as a message");
    const { msgapp, message: other } = this.#writers;
    if (message.type === MessageType.app && msgapp.isOpen) return msgapp.add(message);
    return other.isOpen ? other.add(message) : this.#pipeline.add(message);
  }

  #dropped(): void {
    this.#options.deps.metrics.sendFailed(formatHexId(this.#options.peerId));
    this.#options.onUnreachable();
    if (!this.#writers.message.isOpen) this.#options.onInterrupted();
  }

  #writer(kind: StreamKind, encoder: () => StreamEncoder): StreamWriter {
    const { deps, peerId } = this.#options;
    return new StreamWriter({
      encoder,
      timeoutMs: deps.timeouts.writeMs,
      clock: deps.clock,
      onSent: (bytes) => deps.metrics.sentBytes(formatHexId(peerId), bytes),
      onClosed: (reason, lost) => {
        // No warning is needed if this member closed the stream because the link is stopping.
        deps.logLimiter[this.#isStopping ? "info" : "warn"](
          "lost TCP streaming connection with remote peer",
          `${kind} ${formatHexId(peerId)}`,
          { ...this.#writerFields(kind), error: reason },
        );
        if (!this.#writers.msgapp.isOpen && !this.#writers.message.isOpen) this.#reachability.detached();
        if (lost) this.#dropped();
        else if (kind === "message" && !this.#isStopping) this.#options.onInterrupted();
      },
    });
  }

  #writerFields(kind: StreamKind): LogFields {
    return {
      "stream-writer-type": kind,
      "local-member-id": formatHexId(this.#options.own.memberId),
      "remote-peer-id": formatHexId(this.#options.peerId),
    };
  }

  #reader(kind: StreamKind, decoder: () => StreamDecoder): StreamReader {
    const { deps, own, peerId, receive, onRemoved } = this.#options;
    return new StreamReader({
      kind,
      own,
      peerId,
      picker: this.picker,
      reachability: this.#reachability,
      decoder,
      timeoutMs: deps.timeouts.readMs,
      deliver: receive,
      onStoreKind: (kind) => {
        this.storeKind = kind;
      },
      onReceived: (bytes) => deps.metrics.receivedBytes(formatHexId(peerId), bytes),
      onRemoved,
      deps,
    });
  }
}

/** The size limit for a response to `POST /raft`, which contains at most an error message. */
const responseBytesMax = 64 * 1024;

interface PipelineOptions {
  readonly own: PeerIdentity;
  readonly picker: UrlPicker;
  readonly onSent: (bytes: number) => void;
  readonly onFailed: (reason: string) => void;
  /** Called when a peer reports that the local member was removed from the cluster. */
  readonly onRemoved: () => void;
  readonly deps: { readonly clock: Clock; readonly dial: PeerDialer };
}

/**
 * Whether a response means that this member was removed. The status alone is not enough, because later versions of 3.5
 * also respond with 403 to a message that is addressed to another member.
 */
export function isRemoval(status: number, reason: string): boolean {
  return status === 403 && reason.includes("removed member");
}

/**
 * Sends messages as single `POST /raft` requests, a few at a time, to a member that has no open stream. The messages
 * may arrive out of order.
 */
export class Pipeline {
  readonly #options: PipelineOptions;
  #waiting: Message[] = [];
  #inFlight = 0;
  #stopped = false;

  constructor(options: PipelineOptions) {
    this.#options = options;
  }

  /** False if the queue is full: the message is dropped. */
  add(message: Message): boolean {
    if (this.#inFlight < pipelineInFlightMax) void this.#send(message);
    else if (this.#waiting.length < pipelineQueueMessagesMax) this.#waiting.push(message);
    else return false;
    return true;
  }

  /** Running requests finish, but their results are ignored. */
  stop(): void {
    this.#stopped = true;
    this.#waiting = [];
  }

  async #send(first: Message): Promise<void> {
    this.#inFlight++;
    for (
      let message: Message | undefined = first;
      message !== undefined && !this.#stopped;
      message = this.#waiting.shift()
    ) {
      const body = encodeMessage(message);
      const failure = await this.#post(body);
      if (this.#stopped) break;
      if (failure === undefined) this.#options.onSent(body.length);
      else this.#options.onFailed(failure);
    }
    this.#inFlight--;
  }

  /** @returns the reason for the failure, or undefined if the message was delivered */
  async #post(body: Buffer): Promise<string | undefined> {
    const { own, picker, deps, onRemoved } = this.#options;
    const url = picker.pick();
    if (url === undefined) return "the member has no peer URL";
    try {
      const response = await exchange(deps, peerUrl(url, "/raft"), {
        method: "POST",
        headers: { ...requestHeaders(own), ...storeKindHeaders, "Content-Type": "application/protobuf" },
        body,
        timeoutMs: pipelineTimeoutMs,
        responseBytesMax,
      });
      if (response.status === 204) return undefined;
      picker.failed(url);
      const reason = response.body.toString("latin1").trim();
      if (isRemoval(response.status, reason) && isSameCluster(response.headers, own)) onRemoved();
      return `responded with ${response.status}: ${reason}`;
    } catch (error) {
      picker.failed(url);
      return errorMessage(error);
    }
  }
}
