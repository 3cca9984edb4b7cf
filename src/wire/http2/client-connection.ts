// The client side of an HTTP/2 connection, for the reverse proxy and for `client/light`.
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { assert, type Reservation, TransientMap, unlimitedReservation } from "../../platform/base/index.ts";
import { Exchange, type ResponseReceiver } from "./client-exchange.ts";
import type { ClientConnectionOptions } from "./client-options.ts";
import {
  checkOrder,
  checkSize,
  controlFlood,
  misplacedHeaders,
  protocolError,
  windowOverflow,
} from "./client-rules.ts";
import { ConnectionError, ErrorCode, StreamError } from "./error-code.ts";
import { clientPreface, Flag, FrameType, initialWindowBytes, maxStreamId, putUint32, uint31 } from "./frame.ts";
import { errorCodeAt, paddingBytes } from "./frame-fields.ts";
import { FrameReader, type FrameSink } from "./frame-reader.ts";
import { HeadCache } from "./head-cache.ts";
import { type BlockBytes, HeaderBlocks } from "./header-blocks.ts";
import { HpackDecoder } from "./hpack-decoder.ts";
import type { OutgoingHeaders } from "./hpack-encoder.ts";
import { throwLater } from "./internal-error.ts";
import type { Http2Limits } from "./limits.ts";
import { Slab } from "./outbox.ts";
import { describePeer, type Peer } from "./peer.ts";
import { ReceiveWindow } from "./receive-window.ts";
import { ResetPacer } from "./reset-pacer.ts";
import { type ResponseHead, readResponseHead } from "./response-head.ts";
import { Sender, type SenderHost } from "./sender.ts";
import { decodeSettings, encodeClientSettings } from "./settings.ts";
import type { Http2Stream, InPlaceBody, PullSource, StreamHost } from "./stream.ts";

type State = "greeting" | "open" | "leaving" | "closed";

export class Http2ClientConnection implements FrameSink, SenderHost, StreamHost {
  readonly peer: Peer;
  readonly #socket: Duplex;
  readonly #options: ClientConnectionOptions;
  readonly #limits: Http2Limits;
  readonly #reader: FrameReader;
  readonly #sender: Sender;
  readonly #decoder: HpackDecoder;
  readonly #heads: HeadCache<ResponseHead>;
  readonly #window: ReceiveWindow;
  readonly #memory = unlimitedReservation();
  readonly #streams = new TransientMap<number, Exchange>();
  readonly #blocks: HeaderBlocks;
  readonly #resets: ResetPacer;
  /**
   * The last stream that the server refused, until it responds on a later one. A server may refuse streams because
   * unread responses fill its queue.
   */
  #refusedId: number | undefined;
  #state: State = "greeting";
  #nextStreamId = 1;
  /** Streams with this ID or a higher one have not been written to the socket, so the server cannot have seen them. */
  #unsentFromId = 1;
  #streamsMax = Number.POSITIVE_INFINITY;
  #isFlushDue = false;
  #isPumpDue = false;
  #receivedChunks = 0;
  /** Acknowledgements of PING and SETTINGS since the socket became congested. */
  #unreadAcks = 0;
  #reason = "";

  constructor(socket: Duplex, options: ClientConnectionOptions) {
    const { limits } = options;
    this.peer = describePeer(socket);
    this.#socket = socket;
    this.#options = options;
    this.#limits = limits;
    this.#reader = new FrameReader(this, limits.frameBytes);
    this.#sender = new Sender(this, { socket, slab: new Slab(), limits });
    this.#decoder = new HpackDecoder(limits);
    this.#heads = new HeadCache(this.#decoder, readResponseHead);
    this.#window = new ReceiveWindow(limits.connectionWindowBytes, this.#sender);
    this.#blocks = new HeaderBlocks(limits, (id, isLast, block) => this.#onBlock(id, isLast, block));
    this.#resets = new ResetPacer(options.clock, limits);
    socket.on("data", this.#onChunk);
    socket.on("drain", this.#onDrain);
    socket.on("end", () => socket.end());
    socket.on("error", (error: Error) => {
      this.#reason ||= error.message;
      socket.destroy();
    });
    socket.on("close", this.#onClose);
    this.#greet();
  }

  /** Whether another request can be sent. One stream stays free for the owner's own requests, see `isOpen`. */
  get hasRoom(): boolean {
    if (!this.isOpen || this.#refusedId !== undefined) return false;
    return this.#streams.size + this.#resets.waitingCount < Math.max(1, this.#streamsMax - 1);
  }

  /** Whether half of the streams that the server allows would remain free after another request. */
  get isHalfFree(): boolean {
    return this.hasRoom && this.#streams.size + 1 <= this.#streamsMax / 2;
  }

  /** The server's limit for concurrent streams. */
  get streamsMax(): number {
    return this.#streamsMax;
  }

  /** Whether requests can be sent, as long as the server allows more streams. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** Whether the server allows another stream. */
  get hasFreeStream(): boolean {
    return this.isOpen && this.#streams.size < this.#streamsMax;
  }

  get openStreams(): number {
    return this.#streams.size;
  }

  /** The number of chunks received. An increase shows that the server is alive. */
  get receivedChunks(): number {
    return this.#receivedChunks;
  }

  /** Bytes that the kernel has accepted; undefined if nothing is waiting. */
  get acceptedBytes(): number | undefined {
    const { writableLength } = this.#socket;
    if (writableLength === 0) return undefined;
    return this.#socket instanceof Socket ? this.#socket.bytesWritten - writableLength : 0;
  }

  /**
   * Sends a request's head. The caller checks `hasRoom` first, or `isOpen` for its own requests, which it sends one at
   * a time.
   */
  request(headers: OutgoingHeaders, response: ResponseReceiver, isLast: boolean): Http2Stream {
    assert(this.isOpen, "a request needs an open connection");
    const stream = new Exchange(this.#nextStreamId, this, {
      sendBytes: this.#sender.peerStreamWindowBytes,
      receiveBytes: this.#limits.streamWindowBytes,
      response,
    });
    this.#nextStreamId += 2;
    this.#streams.add(stream.id, stream);
    this.#sender.headers(stream, headers, isLast);
    if (this.#nextStreamId > maxStreamId) this.#leave("connection has run out of stream IDs");
    return stream;
  }

  /** Accepts no more requests, and closes once the running ones are done. */
  leave(reason = "the client is closing the connection"): void {
    this.#leave(reason);
  }

  /** Any received frame shows that the server is alive: see `receivedChunks`. */
  ping(): void {
    this.#sender.control(FrameType.ping, 0, Buffer.alloc(8));
  }

  /** Sends GOAWAY and closes the socket. */
  close(reason: string, code: ErrorCode = ErrorCode.noError): void {
    const payload = Buffer.alloc(8);
    putUint32(payload, 4, code);
    this.#sender.control(FrameType.goAway, 0, payload);
    this.#flush();
    this.destroy(reason);
  }

  destroy(reason: string): void {
    this.#reason ||= reason;
    this.#socket.destroy();
  }

  // SenderHost

  /** The output of all clients in this event loop tick is written together. */
  scheduleFlush(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#options.clock.soon(this.#flush);
  }

  schedulePump(): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    void this.#options.clock.yield().then(() => {
      this.#isPumpDue = false;
      if (this.#state !== "closed") this.#sender.pump();
    });
  }

  onOutputEnd(stream: Http2Stream): void {
    if (stream.isRemoteEnded) this.#close(stream);
  }

  /** Other clients share the connection, so only this stream fails. */
  onStreamError(stream: Http2Stream, error: unknown): void {
    (this.#options.onInternalError ?? throwLater)(error);
    this.reset(stream, ErrorCode.internalError);
    this.#abandon(stream, ErrorCode.internalError);
  }

  // StreamHost

  get queuedBytes(): number {
    return this.#sender.queuedBytes;
  }

  sendHeaders(): void {
    assert(false, "a request's head is sent by `request`");
  }

  sendWhole(): void {
    assert(false, "a request's head is sent by `request`");
  }

  sendPieces(stream: Http2Stream, pieces: readonly Buffer[]): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.pieces(stream, pieces);
  }

  sendInPlace<T>(stream: Http2Stream, body: InPlaceBody<T>): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.inPlace(stream, body);
  }

  sendSource(stream: Http2Stream, source: PullSource): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.source(stream, source);
    else source.close?.();
  }

  onceWritten(stream: Http2Stream, written: () => void): void {
    if (!stream.isClosed) this.#sender.onceWritten(stream, written);
  }

  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.finish(stream, trailers);
  }

  reset(stream: Http2Stream, code: ErrorCode): void {
    if (stream.isClosed) return;
    const isUnfinished = stream.output !== "ended" && !this.#streams.get(stream.id)?.hasHead;
    if (isUnfinished) this.#resets.add(() => this.#sender.resetStream(stream.id, code));
    else this.#sender.resetStream(stream.id, code);
    this.#close(stream);
  }

  consume(stream: Http2Stream, bytes: number): void {
    if (stream.isClosed) return; // the whole window was returned when it closed
    stream.unreadBytes -= bytes;
    this.#window.consume(bytes);
    if (stream.isRemoteEnded) return;
    stream.consumedBytes += bytes;
    if (stream.consumedBytes < this.#limits.streamWindowBytes / 2) return;
    this.#sender.windowUpdate(stream.id, stream.consumedBytes);
    stream.receiveWindowBytes += stream.consumedBytes;
    stream.consumedBytes = 0;
  }

  reserve(): Reservation {
    return this.#memory;
  }

  wake(stream: Http2Stream): void {
    if (!stream.isClosed) this.#sender.wake(stream);
  }

  // FrameSink

  onFrame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): boolean {
    checkOrder(type, flags, streamId, {
      isGreeting: this.#state === "greeting",
      openBlockId: this.#blocks.openStreamId,
      nextStreamId: this.#nextStreamId,
    });
    if (type === FrameType.data) this.#onData(flags, streamId, bytes, start, end);
    else if (type === FrameType.headers) this.#blocks.onHeaders(flags, streamId, bytes, start, end);
    else if (type === FrameType.continuation) {
      this.#blocks.onContinuation(flags, bytes.subarray(start, end));
    } else if (type === FrameType.windowUpdate) {
      checkSize(end - start === 4, "WINDOW_UPDATE");
      this.#onWindowUpdate(streamId, uint31(bytes, start));
    } else if (type === FrameType.rstStream) {
      checkSize(end - start === 4, "RST_STREAM");
      const stream = this.#streams.get(streamId);
      const code = errorCodeAt(bytes, start);
      if (code === ErrorCode.refusedStream) this.#refusedId = streamId;
      if (stream !== undefined) this.#abandon(stream, code);
    } else this.#onControl(type, flags, bytes.subarray(start, end));
    return this.#state !== "closed";
  }

  #onControl(type: number, flags: number, payload: Buffer): void {
    if (type === FrameType.settings) {
      if ((flags & Flag.ack) === 0) this.#onSettings(payload);
    } else if (type === FrameType.ping) {
      checkSize(payload.length === 8, "PING");
      if ((flags & Flag.ack) === 0) this.#acknowledge(FrameType.ping, payload);
    } else if (type === FrameType.goAway) {
      checkSize(payload.length >= 8, "GOAWAY");
      this.#onGoAway(uint31(payload, 0));
    }
  }

  #onSettings(payload: Buffer): void {
    const settings = decodeSettings(payload, 0, payload.length);
    if (settings.headerTableBytes !== undefined) {
      this.#sender.setPeerTableBytes(settings.headerTableBytes);
    }
    if (settings.frameBytes !== undefined) this.#sender.setPeerFrameBytes(settings.frameBytes);
    if (settings.maxStreams !== undefined) this.#streamsMax = settings.maxStreams;
    const { streamWindowBytes } = settings;
    if (
      streamWindowBytes !== undefined &&
      !this.#sender.setPeerStreamWindow(streamWindowBytes, this.#streams.values())
    ) {
      throw new ConnectionError(ErrorCode.flowControlError, "SETTINGS overflow a stream window");
    }
    this.#acknowledge(FrameType.settings, Buffer.alloc(0));
    this.#sender.pump();
    if (this.#state === "greeting") {
      this.#state = "open";
      this.#options.onReady();
    } else this.#options.onSettings?.();
  }

  #acknowledge(type: number, payload: Buffer): void {
    this.#unreadAcks = this.#sender.isCongested ? this.#unreadAcks + 1 : 0;
    if (this.#unreadAcks > this.#limits.controlBurst) throw controlFlood();
    this.#sender.control(type, Flag.ack, payload);
  }

  /** The server did not process streams after the one that it names. */
  #onGoAway(lastStreamId: number): void {
    this.#leave("the server is going away");
    for (const stream of [...this.#streams.values()]) {
      if (stream.id > lastStreamId) this.#abandon(stream, ErrorCode.refusedStream);
    }
  }

  #onWindowUpdate(streamId: number, increment: number): void {
    if (streamId === 0) {
      if (!this.#sender.growConnection(increment)) throw windowOverflow();
    } else {
      const stream = this.#streams.get(streamId);
      if (stream && !this.#sender.growStream(stream, increment)) throw windowOverflow();
    }
    this.#sender.pump();
  }

  #onBlock(streamId: number, isLast: boolean, { bytes, start, end }: BlockBytes): void {
    // Also decoded for streams that have ended, as the compression table must stay in sync.
    const stream = this.#streams.get(streamId);
    let head: ResponseHead | undefined;
    let flaw = "peer header list size exceeded limit";
    try {
      head = this.#heads.find(bytes, start, end) ?? this.#heads.read(bytes, start, end);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      flaw = error.message;
    }
    if (stream === undefined) return;
    const isHead = !stream.hasHead;
    if (head === undefined || isHead !== head.status > 0 || !(isHead || isLast)) {
      this.#fail(stream, ErrorCode.protocolError, head === undefined ? flaw : misplacedHeaders(isHead));
      return;
    }
    if (isHead && head.status < 200) return;
    stream.hasHead = true;
    if (this.#refusedId !== undefined && streamId > this.#refusedId) this.#refusedId = undefined;
    if (isLast) this.#endRemote(stream);
    try {
      stream.response.onHead(head, isLast);
    } catch (error) {
      this.onStreamError(stream, error);
    }
  }

  #onData(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    const frameBytes = end - start;
    this.#window.take(frameBytes);
    let from = start;
    const to = (flags & Flag.padded) === 0 ? end : end - paddingBytes(bytes, from++, end);
    if (from > to) throw protocolError("DATA is shorter than its padding");
    const stream = this.#streams.get(streamId);
    if (stream === undefined) {
      this.#window.consume(frameBytes);
      return;
    }
    stream.receiveWindowBytes -= frameBytes;
    stream.unreadBytes += frameBytes;
    if (stream.receiveWindowBytes < 0) {
      this.#fail(stream, ErrorCode.flowControlError, "server exceeded the flow-control window");
      return;
    }
    if (!stream.hasHead || stream.isRemoteEnded) {
      this.#fail(stream, ErrorCode.protocolError, "server sent data before headers");
      return;
    }
    if (frameBytes > to - from) this.consume(stream, frameBytes - (to - from));
    const isLast = (flags & Flag.endStream) !== 0;
    if (isLast) this.#endRemote(stream);
    try {
      stream.response.onData(bytes, from, to, isLast);
    } catch (error) {
      this.onStreamError(stream, error);
    }
  }

  // Closing streams and the connection

  /** The response is complete. A server that has not read the whole request does not need the rest. */
  #endRemote(stream: Exchange): void {
    stream.isRemoteEnded = true;
    if (stream.output !== "ended") this.#sender.resetStream(stream.id, ErrorCode.cancel);
    this.#close(stream);
  }

  /** The server violated the protocol on this stream. */
  #fail(stream: Exchange, code: ErrorCode, reason: string): void {
    this.#sender.resetStream(stream.id, code);
    this.#close(stream);
    stream.response.onViolation?.(reason);
    this.#abandon(stream, code);
  }

  #abandon(stream: Http2Stream, code: ErrorCode): void {
    this.#close(stream);
    try {
      stream.receiver?.onReset(code);
    } catch (error) {
      (this.#options.onInternalError ?? throwLater)(error);
    }
  }

  #close(stream: Http2Stream): void {
    if (stream.isClosed) return;
    stream.isClosed = true;
    this.#window.consume(stream.unreadBytes);
    stream.unreadBytes = 0;
    if (stream.queue.length > 0) this.#sender.forget(stream);
    this.#streams.delete(stream.id);
    stream.notifyClosed();
    this.#closeWhenDone();
  }

  #leave(reason: string): void {
    if (this.#state === "leaving" || this.#state === "closed") return;
    this.#state = "leaving";
    this.#options.onLeaving(this.#reason || reason);
    this.#closeWhenDone();
  }

  #closeWhenDone(): void {
    if (this.#state !== "leaving" || this.#streams.size > 0) return;
    this.#flush();
    this.#socket.end(() => this.#socket.destroy());
  }

  // Socket

  #greet(): void {
    this.#socket.write(clientPreface);
    this.#sender.control(FrameType.settings, 0, encodeClientSettings(this.#limits));
    this.#sender.windowUpdate(0, this.#limits.connectionWindowBytes - initialWindowBytes);
  }

  readonly #onChunk = (chunk: Buffer): void => {
    this.#receivedChunks++;
    try {
      this.#reader.push(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.close(`the server violated HTTP/2: ${error.message}`, error.code);
      this.#options.onProtocolError?.(error.message);
    }
  };

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    if (this.#state === "closed") return;
    this.#sender.flush();
    this.#unsentFromId = this.#nextStreamId;
  };

  readonly #onDrain = (): void => {
    this.#sender.flush();
    this.#sender.pump();
  };

  readonly #onClose = (): void => {
    this.#leave(this.#reason || "the connection was closed");
    this.#state = "closed";
    this.#sender.clear();
    this.#resets.clear();
    for (const stream of [...this.#streams.values()]) {
      const isUnsent = stream.id >= this.#unsentFromId;
      this.#abandon(stream, isUnsent ? ErrorCode.refusedStream : ErrorCode.connectError);
    }
    this.#options.onClosed();
  };
}
