import type { Duplex } from "node:stream";
import type { Clock, Reservation, Turns, TurnWeight } from "../../platform/base/index.ts";
import { ConnectionError, ErrorCode } from "./error-code.ts";
import type { FirstHeads } from "./first-heads.ts";
import { FloodGuard } from "./flood-guard.ts";
import { Flag, FrameType, initialWindowBytes, maxStreamId, putUint32, SettingId, uint31 } from "./frame.ts";
import { errorCodeAt } from "./frame-fields.ts";
import { FrameReader, type FrameSink } from "./frame-reader.ts";
import { InputPacer, type PacedInput } from "./input-pacer.ts";
import type { OnInternalError } from "./internal-error.ts";
import type { Http2Limits } from "./limits.ts";
import type { Slab } from "./outbox.ts";
import { describePeer, type Peer } from "./peer.ts";
import { type KeepaliveOptions, PingPolicy } from "./ping-policy.ts";
import type { RequestHead } from "./request-head.ts";
import { type RequestHandler, Requests } from "./requests.ts";
import { Sender, type SenderHost } from "./sender.ts";
import { decodeSettings, encodeSettings } from "./settings.ts";
import { findAccount } from "./socket-account.ts";
import type { Http2Stream } from "./stream.ts";
import { ConnectionTimeouts } from "./timeouts.ts";

/** The options that all connections of a server share. */
export interface ConnectionOptions {
  readonly clock: Clock;
  readonly limits: Http2Limits;
  readonly slab: Slab;
  readonly turns: Turns;
  readonly handler: RequestHandler;
  readonly onInternalError: OnInternalError;
  readonly firstHeads: FirstHeads<RequestHead>;
  readonly keepalive: KeepaliveOptions;
  /** The value 2^32-1 is not announced to the client. Only `limits.openStreams` applies in that case. */
  readonly maxConcurrentStreams: number;
  /** Called once, when the socket is closed. `error` says which rule or limit the peer broke, if it did. */
  readonly onClosed: (connection: Http2Connection, error: ConnectionError | undefined) => void;
}

/**
 * An "open" connection accepts new streams. It is "leaving" after the first GOAWAY has told the client to open no more,
 * and "draining" after the final GOAWAY, while open streams finish. While "closing", it writes its last bytes and
 * ignores input. It is "closed" when its socket is.
 */
type ConnectionState = "open" | "leaving" | "draining" | "closing" | "closed";

export const unlimitedStreams: number = 2 ** 32 - 1;
const pingBytes = 8;
const leavingPing: Buffer = Buffer.from("goodbye!", "latin1");
const keepalivePing: Buffer = Buffer.from("alive?!?", "latin1");

function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.protocolError, message);
}

/**
 * The server side of an HTTP/2 connection whose preface has already been read. It handles connection-level frames,
 * timeouts and shutdown. `Requests` handles the frames of streams, and `Sender` handles the output.
 */
export class Http2Connection implements FrameSink, SenderHost, PacedInput {
  readonly peer: Peer;
  readonly #socket: Duplex;
  readonly #options: ConnectionOptions;
  readonly #limits: Http2Limits;
  readonly #reader: FrameReader;
  readonly #pacer: InputPacer;
  readonly #memory: Reservation;
  readonly #sender: Sender;
  readonly #requests: Requests;
  readonly #pingPolicy: PingPolicy;
  readonly #floods: FloodGuard;
  readonly #timeouts: ConnectionTimeouts;
  #state: ConnectionState = "open";
  #error: ConnectionError | undefined;
  #hasSettings = false;
  #isReading = false;
  /** The bytes currently charged to `#memory` for unprocessed input, and for output buffered in the socket. */
  #inputBytes = 0;
  #backlogBytes = 0;
  #isFlushDue = false;
  #isPumpDue = false;
  #sentFramesAtPing = 0;

  constructor(socket: Duplex, options: ConnectionOptions) {
    const { limits, clock, turns, slab } = options;
    const account = findAccount(socket);
    this.peer = describePeer(socket);
    this.#socket = socket;
    this.#options = options;
    this.#limits = limits;
    this.#memory = account.connection;
    this.#pacer = new InputPacer(this, { socket, clock, turns, turnFrames: limits.turnFrames });
    this.#reader = new FrameReader(this, limits.frameBytes);
    this.#sender = new Sender(this, { socket, slab, limits, budget: account.budget });
    this.#floods = new FloodGuard(limits);
    this.#timeouts = new ConnectionTimeouts(limits, options.keepalive);
    this.#requests = new Requests({
      ...options,
      peer: this.peer,
      account,
      sender: this.#sender,
      floods: this.#floods,
      host: this,
    });
    this.#pingPolicy = new PingPolicy(options.keepalive);
    this.#sendOpening();
    socket.on("data", this.#onChunk);
    socket.on("drain", this.#onDrain);
    // Otherwise Node ends the socket immediately, however many clients disconnect at once.
    socket.allowHalfOpen = true;
    socket.on("end", this.#onEnd);
    socket.on("error", destroyToo);
    socket.on("close", this.#onClose);
  }

  get openStreams(): number {
    return this.#requests.openCount;
  }

  /** Reads bytes that arrived in the same chunk as the preface. */
  receive(chunk: Buffer): void {
    this.#onChunk(chunk);
  }

  /** Tells the client to open no more streams, and closes when the open ones are done. */
  leave(): void {
    if (this.#state !== "open") return;
    this.#enter("leaving");
    this.#goAway(maxStreamId, ErrorCode.noError, "");
    // Streams opened before the client reads the GOAWAY arrive before its ACK of this ping.
    this.#sender.control(FrameType.ping, 0, leavingPing);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  // SenderHost

  scheduleFlush(): void {
    if (this.#isReading || this.#isFlushDue) return;
    this.#isFlushDue = true;
    process.nextTick(Http2Connection.#flushLate, this);
  }

  schedulePump(weight: TurnWeight): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    this.#options.turns.wait(() => {
      this.#isPumpDue = false;
      if (this.#state === "closed") return;
      this.#sender.pump();
      this.scheduleFlush();
    }, weight);
  }

  onOutputEnd(stream: Http2Stream): void {
    this.#requests.onOutputEnd(stream);
  }

  onStreamError(stream: Http2Stream, error: unknown): void {
    this.#requests.failInternally(stream, error);
  }

  // RequestsHost

  onDrained(): void {
    this.#close();
  }

  // FrameSink

  onFrame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): boolean {
    if (this.#requests.isMidBlock) this.#requests.checkContinuity(type, streamId);
    else if (!this.#hasSettings) this.#checkFirst(type, flags);
    switch (type) {
      case FrameType.data:
        this.#requests.onData(flags, streamId, bytes, start, end);
        break;
      case FrameType.headers:
        this.#requests.onHeaders(flags, streamId, bytes, start, end);
        break;
      case FrameType.continuation:
        this.#requests.onContinuation(flags, bytes.subarray(start, end));
        break;
      case FrameType.windowUpdate:
        this.#onWindowUpdate(streamId, bytes, start, end);
        break;
      case FrameType.rstStream:
        if (end - start !== 4) throw frameSizeError("RST_STREAM");
        this.#requests.onRstStream(streamId, errorCodeAt(bytes, start));
        break;
      default:
        this.#onControl(type, flags, streamId, bytes.subarray(start, end));
    }
    return this.#pacer.countFrame(end - start) && !this.isOver;
  }

  #checkFirst(type: number, flags: number): void {
    if (type === FrameType.settings && (flags & Flag.ack) === 0) return;
    throw protocolError("the first frame is not SETTINGS");
  }

  #onControl(type: number, flags: number, streamId: number, payload: Buffer): void {
    switch (type) {
      case FrameType.settings:
        if (streamId !== 0) throw protocolError("SETTINGS on a stream");
        this.#onSettings(flags, payload);
        break;
      case FrameType.ping:
        if (streamId !== 0) throw protocolError("PING on a stream");
        if (payload.length !== pingBytes) throw frameSizeError("PING");
        this.#onPing(flags, payload);
        break;
      case FrameType.priority:
        if (streamId === 0) throw protocolError("PRIORITY on stream 0");
        if (payload.length !== 5) throw frameSizeError("PRIORITY");
        this.#floods.idleFrame();
        break;
      case FrameType.pushPromise:
        throw protocolError("a client may not push");
      case FrameType.goAway:
        if (streamId !== 0) throw protocolError("GOAWAY on a stream");
        this.#floods.idleFrame();
        break;
      default: // RFC 9113 section 4.1: unknown types are ignored
        this.#floods.idleFrame();
    }
  }

  #onSettings(flags: number, payload: Buffer): void {
    this.#floods.control();
    if ((flags & Flag.ack) !== 0) {
      if (payload.length > 0) throw frameSizeError("SETTINGS with ACK");
      return;
    }
    const settings = decodeSettings(payload, 0, payload.length);
    this.#hasSettings = true;
    if (settings.headerTableBytes !== undefined) {
      this.#sender.setPeerTableBytes(settings.headerTableBytes);
    }
    if (settings.frameBytes !== undefined) this.#sender.setPeerFrameBytes(settings.frameBytes);
    if (settings.streamWindowBytes !== undefined) {
      const open = this.#requests.open();
      if (!this.#sender.setPeerStreamWindow(settings.streamWindowBytes, open)) {
        throw new ConnectionError(ErrorCode.flowControlError, "SETTINGS overflow a stream window");
      }
    }
    this.#sender.control(FrameType.settings, Flag.ack, Buffer.alloc(0));
    this.#sender.pump();
  }

  #onPing(flags: number, payload: Buffer): void {
    const hasSent = this.#sender.sentFrames !== this.#sentFramesAtPing;
    this.#sentFramesAtPing = this.#sender.sentFrames;
    // gRPC clients measure bandwidth with a ping per round trip while data flows: those do not count as a flood.
    if (!hasSent) this.#floods.control();
    if ((flags & Flag.ack) !== 0) {
      if (this.#state === "leaving" && payload.equals(leavingPing)) this.#drain();
      return;
    }
    this.#sender.control(FrameType.ping, Flag.ack, payload);
    const nowMs = this.#options.clock.monotonicMs();
    const hasStreams = this.openStreams > 0;
    if (!this.#pingPolicy.allows(nowMs, { hasSent, hasStreams })) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, "too_many_pings");
    }
  }

  #onWindowUpdate(streamId: number, bytes: Buffer, start: number, end: number): void {
    if (end - start !== 4) throw frameSizeError("WINDOW_UPDATE");
    const increment = uint31(bytes, start);
    if (streamId !== 0) this.#requests.onWindowUpdate(streamId, increment);
    else if (increment === 0) throw protocolError("WINDOW_UPDATE of 0");
    else if (!this.#sender.growConnection(increment)) {
      throw new ConnectionError(ErrorCode.flowControlError, "connection window over 2^31-1");
    }
    this.#sender.pump();
  }

  // Socket

  readonly #onChunk = (chunk: Buffer): void => {
    if (this.isOver) return;
    this.#timeouts.heard();
    this.#pacer.push(chunk);
    if (this.#pacer.isWaiting) this.#countMemory();
  };

  // PacedInput

  get isOver(): boolean {
    return this.#state === "closing" || this.#state === "closed";
  }

  get isCongested(): boolean {
    return this.#sender.isCongested;
  }

  get isEssential(): boolean {
    return this.#memory.account.isEssential;
  }

  readFrames(chunk: Buffer): number {
    let read = chunk.length;
    this.#isReading = true;
    try {
      read = this.#reader.push(chunk);
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#isReading = false;
    }
    this.#flush();
    return read;
  }

  /** Called when the client has closed its side of the socket. */
  readonly #onEnd = (): void => {
    const { turns } = this.#options;
    if (turns.admits()) this.#hangUp();
    else turns.wait(() => this.#hangUp(), "light");
  };

  /** Without TLS and with all output sent, `destroy` looks the same to the client as `end`, at half the cost. */
  #hangUp(): void {
    if (this.peer.isEncrypted || this.#socket.writableLength > 0) this.#socket.end();
    else this.#socket.destroy();
  }

  static #flushLate(this: void, connection: Http2Connection): void {
    connection.#flush();
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (this.#state === "closed") return;
    const wasCongested = this.#sender.isCongested;
    this.#sender.flush();
    this.#countMemory();
    if (this.#sender.isCongested === wasCongested) return;
    // The socket completes its writes one by one, so any flush may find the congestion over, even before "drain".
    if (!wasCongested) this.#socket.pause();
    else if (!this.#pacer.isWaiting) this.#socket.resume();
  }

  readonly #onDrain = (): void => {
    const { turns, clock } = this.#options;
    this.#flush();
    if (!turns.admits()) {
      this.schedulePump("heavy");
      return;
    }
    const beganMs = clock.monotonicMs();
    this.#sender.pump();
    turns.spend(clock.monotonicMs() - beganMs);
  };

  /**
   * Charges the buffers that belong to no stream. Unfinished frames and header blocks count with their largest size.
   */
  #countMemory(): void {
    const { frameBytes, headerBlockBytes } = this.#limits;
    const inputBytes =
      this.#pacer.unreadBytes +
      (this.#reader.unfinishedFrame === undefined ? 0 : frameBytes) +
      (this.#requests.isMidBlock ? headerBlockBytes : 0);
    const backlogBytes = this.#socket.writableLength;
    if (inputBytes === this.#inputBytes && backlogBytes === this.#backlogBytes) return;
    this.#memory.charge(inputBytes + backlogBytes - this.#inputBytes - this.#backlogBytes);
    const hasProgressed = backlogBytes < this.#backlogBytes || this.#backlogBytes === 0;
    if (hasProgressed) this.#memory.awaitClient(backlogBytes > 0 || this.#requests.isMidBlock);
    this.#inputBytes = inputBytes;
    this.#backlogBytes = backlogBytes;
  }

  readonly #onClose = (): void => {
    this.#enter("closed");
    this.#sender.clear();
    this.#requests.abandonAll(ErrorCode.cancel);
    this.#options.onClosed(this, this.#error);
  };

  // Opening and closing

  #sendOpening(): void {
    const limits = this.#limits;
    const settings: (readonly [number, number])[] = [
      [SettingId.maxFrameSize, limits.frameBytes],
      [SettingId.initialWindowSize, limits.streamWindowBytes],
      [SettingId.maxHeaderListSize, limits.headerListBytes],
      [SettingId.headerTableSize, limits.headerTableBytes],
    ];
    const streams = this.#options.maxConcurrentStreams;
    if (streams < unlimitedStreams) settings.push([SettingId.maxConcurrentStreams, streams]);
    this.#sender.control(FrameType.settings, 0, encodeSettings(settings));
    this.#sender.windowUpdate(0, limits.connectionWindowBytes - initialWindowBytes);
  }

  #enter(state: ConnectionState): void {
    this.#state = state;
    this.#timeouts.enter();
  }

  #goAway(lastStreamId: number, code: ErrorCode, debug: string): void {
    const payload = Buffer.alloc(8 + debug.length);
    putUint32(payload, putUint32(payload, 0, lastStreamId), code);
    payload.write(debug, 8, "latin1");
    this.#sender.control(FrameType.goAway, 0, payload);
  }

  /** The client has acknowledged that it may open no more streams. */
  #drain(): void {
    this.#enter("draining");
    this.#requests.refuseMore();
    this.#goAway(this.#requests.lastStreamId, ErrorCode.noError, "");
    if (this.openStreams === 0) this.#close();
  }

  #fail(cause: unknown): void {
    if (!(cause instanceof ConnectionError)) this.#options.onInternalError(cause);
    if (this.isOver) return;
    if (cause instanceof ConnectionError) this.#error = cause;
    const error = this.#error ?? new ConnectionError(ErrorCode.internalError, "internal error");
    this.#goAway(this.#requests.lastStreamId, error.code, error.message);
    this.#close();
    this.#requests.abandonAll(error.code);
  }

  /** Sends everything pending and closes the connection. */
  #close(): void {
    if (this.isOver) return;
    this.#enter("closing");
    this.#flush();
    this.#socket.end();
    this.#socket.resume(); // input is read and dropped, or the peer's end would never be noticed
  }

  // Timeouts

  /** Checks everything that depends on time. Called every `limits.sweepMs`. */
  sweep(): void {
    if (this.#state === "closed") return;
    this.#floods.leak();
    // The socket emits no "drain" for a small backlog, so the memory is recounted here.
    this.#countMemory();
    this.#timeouts.sweep();
    if (this.#state === "closing") {
      if (this.#timeouts.hasLingered) this.destroy();
      return;
    }
    if (this.#state === "leaving" && this.#timeouts.hasLingered) this.#drain();
    try {
      this.#sweepInput();
      this.#sweepOutput();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Checks the timeouts for an incomplete frame, for missing SETTINGS and for a silent client. */
  #sweepInput(): void {
    const unfinished = this.#requests.unfinishedBlock ?? this.#reader.unfinishedFrame;
    const silence = this.#timeouts.checkInput({ hasSettings: this.#hasSettings, unfinished });
    if (silence === "dead") this.destroy();
    else if (silence === "ping") this.#sender.control(FrameType.ping, 0, keepalivePing);
  }

  /** Checks the timeouts for a socket that does not drain, and for streams that cannot send. */
  #sweepOutput(): void {
    this.#timeouts.checkOutput({ hasBacklog: this.#socket.writableNeedDrain, sentFrames: this.#sender.sentFrames });
    for (const stream of [...this.#sender.waitingStreams()]) {
      if (stream.stalledSweeps++ === 0) stream.memory.awaitClient(true);
      stream.memory.isHeldBack = stream.sendWindowBytes <= 0;
      if (this.#timeouts.isStalled(stream.stalledSweeps)) this.#requests.failStalled(stream);
    }
  }
}

// A shared function: a closure for each of 10,000 connections would waste memory.

function destroyToo(this: Duplex): void {
  this.destroy();
}

function frameSizeError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.frameSizeError, `${what} has an invalid length`);
}
