import type { Duplex } from "node:stream";
import { assert, EtcdError, freeBuffer, type MemoryBudget, type TurnWeight } from "../../platform/base/index.ts";
import type { ErrorCode } from "./error-code.ts";
import {
  addEndStream,
  defaultFrameBytes,
  Flag,
  FrameType,
  frameHeaderBytes,
  initialWindowBytes,
  maxWindowBytes,
  putFrameHead,
  putUint32,
} from "./frame.ts";
import { HpackEncoder, type OutgoingHeaders } from "./hpack-encoder.ts";
import { LazySet } from "./lazy-set.ts";
import type { Http2Limits } from "./limits.ts";
import { Outbox, type Slab } from "./outbox.ts";
import type { Http2Stream, InPlaceBody, PullSource } from "./stream.ts";

export interface SenderHost {
  /** Asks the host to call `flush` before this event loop tick ends. */
  scheduleFlush(): void;
  /** Asks the host to call `pump` in a later tick. The weight is "heavy" if this turn has reached its output limit. */
  schedulePump(weight: TurnWeight): void;
  /** END_STREAM of the response was sent. */
  onOutputEnd(stream: Http2Stream): void;
  /** A stream's pull source or receiver threw an error: the stream cannot be completed. */
  onStreamError(stream: Http2Stream, error: unknown): void;
}

interface SenderOptions {
  readonly socket: Duplex;
  readonly slab: Slab;
  readonly limits: Http2Limits;
  /** Client connections have no memory budget. */
  readonly budget?: Pick<MemoryBudget, "isShort">;
}

/** While the memory budget is short, a turn's output is limited to this, and the socket's backlog to twice this. */
const shortBacklogBytes = 64 * 1024;
/**
 * A piece from Node's buffer pool retains 64 KiB, however small it is. A longer queue may wait for a stalled client.
 */
const pooledPiecesMax = 4;

/**
 * The sending half of a connection. A message is written directly to the outbox if nothing is queued before it and the
 * windows of stream and connection allow it; otherwise it is queued on its stream, and `pump` serves the streams
 * round-robin, one frame each.
 *
 * Messages of less than a frame, such as watch events, overtake bulk data: `pump` serves them first, and bulk data
 * waits on its streams while the socket has a backlog, as nothing can overtake it there.
 */
export class Sender {
  readonly #host: SenderHost;
  readonly #socket: Duplex;
  readonly #limits: Http2Limits;
  readonly #budget: SenderOptions["budget"];
  readonly #outbox: Outbox;
  readonly #encoder: HpackEncoder;
  /** Streams with bytes to send and an open window, in round-robin order. */
  readonly #ready = new LazySet<Http2Stream>();
  /** Streams that had nothing queued before their small message. After one frame they join `#ready`. */
  readonly #overtaking = new LazySet<Http2Stream>();
  /** Streams with bytes to send whose own window is used up. */
  readonly #blocked = new LazySet<Http2Stream>();
  #windowBytes = initialWindowBytes;
  #peerFrameBytes = defaultFrameBytes;
  #peerStreamWindowBytes = initialWindowBytes;
  #queuedBytes = 0;
  #isCongested = false;
  #sentFrames = 0;
  // These fields locate the last DATA frame since the last flush, so that END_STREAM can be set on it instead of being
  // sent in an extra frame. `#dataBytes` is undefined if there is no such frame.
  #dataStreamId = 0;
  #dataAt = 0;
  #dataBytes: Buffer | undefined;

  constructor(host: SenderHost, options: SenderOptions) {
    this.#host = host;
    this.#socket = options.socket;
    this.#limits = options.limits;
    this.#budget = options.budget;
    this.#outbox = new Outbox(options.slab);
    this.#encoder = new HpackEncoder(options.limits.headerTableBytes);
  }

  /** Response bytes waiting on all streams. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** The socket holds more than its limit; nothing is pulled and nothing should be read until it drains. */
  get isCongested(): boolean {
    return this.#isCongested;
  }

  /** HEADERS and DATA frames sent so far; a change means progress. */
  get sentFrames(): number {
    return this.#sentFrames;
  }

  /** The window that the peer grants to new streams. */
  get peerStreamWindowBytes(): number {
    return this.#peerStreamWindowBytes;
  }

  /** Streams that wait for the peer: for their own window, the connection's, or the socket. */
  *waitingStreams(): Iterable<Http2Stream> {
    yield* this.#blocked;
    yield* this.#overtaking;
    yield* this.#ready;
  }

  // Windows and settings from the peer.

  setPeerFrameBytes(bytes: number): void {
    this.#peerFrameBytes = bytes;
  }

  setPeerTableBytes(bytes: number): void {
    this.#encoder.setPeerTableBytes(bytes);
  }

  /** Adjusts the windows of all open streams (RFC 9113 6.9.2). Returns false if a window overflows. */
  setPeerStreamWindow(bytes: number, streams: Iterable<Http2Stream>): boolean {
    const delta = bytes - this.#peerStreamWindowBytes;
    this.#peerStreamWindowBytes = bytes;
    for (const stream of streams) if (!this.growStream(stream, delta)) return false;
    return true;
  }

  /** False if the window would pass 2^31-1. */
  growConnection(bytes: number): boolean {
    this.#windowBytes += bytes;
    return this.#windowBytes <= maxWindowBytes;
  }

  /** False if the window would pass 2^31-1. */
  growStream(stream: Http2Stream, bytes: number): boolean {
    stream.sendWindowBytes += bytes;
    if (stream.sendWindowBytes > maxWindowBytes) return false;
    if (stream.sendWindowBytes > 0 && this.#blocked.delete(stream)) this.#ready.add(stream);
    return true;
  }

  // Control frames.

  control(type: number, flags: number, payload: Buffer): void {
    const at = this.#frame(payload.length, type, flags, 0);
    payload.copy(this.#outbox.bytes, at);
  }

  windowUpdate(streamId: number, bytes: number): void {
    const at = this.#frame(4, FrameType.windowUpdate, 0, streamId);
    putUint32(this.#outbox.bytes, at, bytes);
  }

  resetStream(streamId: number, code: ErrorCode): void {
    const at = this.#frame(4, FrameType.rstStream, 0, streamId);
    putUint32(this.#outbox.bytes, at, code);
  }

  // Responses.

  headers(stream: Http2Stream, headers: OutgoingHeaders, isLast: boolean): void {
    const block = this.#encoder.encode(headers);
    const endStream = isLast ? Flag.endStream : 0;
    if (block.length <= this.#peerFrameBytes) {
      const flags = Flag.endHeaders | endStream;
      const at = this.#frame(block.length, FrameType.headers, flags, stream.id);
      block.copy(this.#outbox.bytes, at);
    } else {
      this.#longHeaders(stream.id, block, endStream);
    }
    this.#sentFrames++;
    stream.output = isLast ? "ended" : "open";
    if (isLast) this.#host.onOutputEnd(stream);
  }

  #longHeaders(streamId: number, block: Buffer, endStream: number): void {
    for (let from = 0; from < block.length; from += this.#peerFrameBytes) {
      const to = Math.min(from + this.#peerFrameBytes, block.length);
      const type = from === 0 ? FrameType.headers : FrameType.continuation;
      const flags = (from === 0 ? endStream : 0) | (to === block.length ? Flag.endHeaders : 0);
      const at = this.#frame(to - from, type, flags, streamId);
      block.copy(this.#outbox.bytes, at, from, to);
    }
  }

  inPlace<T>(stream: Http2Stream, body: InPlaceBody<T>): void {
    const length = body.length;
    if (length > 0 && this.#canSendNow(stream, length)) {
      const at = this.#dataFrame(stream, length);
      try {
        body.writer.write(body.value, this.#outbox.bytes, at, length);
      } catch (error) {
        // The frame is sent anyway. It must neither leak uninitialized memory nor look like a message.
        this.#outbox.bytes.fill(0xff, at, at + length);
        throw error;
      }
      return;
    }
    const bytes = stream.queue.length < pooledPiecesMax ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
    body.writer.write(body.value, bytes, 0, length);
    this.pieces(stream, [bytes]);
  }

  /** The pieces now belong to the stream and must not change. */
  pieces(stream: Http2Stream, pieces: readonly Buffer[]): void {
    for (const piece of pieces) {
      if (piece.length === 0) continue;
      stream.queue.push(piece);
      this.#countQueued(stream, piece.length);
    }
    if (stream.queue.length === 0) return;
    this.#serve(stream);
    // A producer that was told to wait is owed its `onDrain`, even if the queue is below the limit by now.
    stream.isDrainWanted ||= stream.queuedBytes > this.#streamBytesMax;
  }

  source(stream: Http2Stream, source: PullSource): void {
    if (source.length === 0) {
      source.close?.();
      return;
    }
    stream.queue.push({ source, leftBytes: source.length });
    this.#serve(stream);
  }

  /** Calls `written` when the kernel has everything sent on the stream so far; never if that is dropped before. */
  onceWritten(stream: Http2Stream, written: () => void): void {
    if (stream.queue.length > 0) {
      stream.queue.push({ written });
      return;
    }
    this.#outbox.onceWritten(written);
    this.#host.scheduleFlush();
  }

  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void {
    stream.output = "ending";
    stream.trailers = trailers;
    if (stream.queue.length === 0) this.#end(stream);
  }

  /** A source that had no data may be pulled again. */
  wake(stream: Http2Stream): void {
    if (stream.queue.length > 0 && !this.#blocked.has(stream)) this.#serve(stream);
  }

  /** Drops the queue of a stream that has ended. */
  forget(stream: Http2Stream): void {
    this.#overtaking.delete(stream);
    this.#ready.delete(stream);
    this.#blocked.delete(stream);
    this.#countQueued(stream, -stream.queuedBytes);
    const queue = stream.queue;
    stream.queue = [];
    for (const item of queue) if ("source" in item) item.source.close?.();
  }

  /** Sends as much as windows and socket allow, one frame per stream and round. */
  pump(): void {
    if (this.#overtaking.size > 0) this.#pumpOvertaking();
    // A stream deleted and added again moves to the end of the iteration: that is the round-robin.
    for (const stream of this.#ready) {
      if (this.#socket.writableNeedDrain || !this.#canPump()) return;
      this.#ready.delete(stream);
      this.#takeTurn(stream);
    }
  }

  /**
   * Serves the streams with small messages. They use only about half of the connection window, so that a steady flow of
   * small messages cannot starve bulk data.
   */
  #pumpOvertaking(): void {
    const reservedBytes = this.#windowBytes / 2;
    for (const stream of this.#overtaking) {
      if (!this.#canPump()) return;
      this.#overtaking.delete(stream);
      if (this.#windowBytes > reservedBytes) this.#takeTurn(stream);
      else this.#ready.add(stream);
    }
  }

  /** If this returns false, `pump` runs again after a window update or the socket's "drain", or in a later tick. */
  #canPump(): boolean {
    if (this.#windowBytes <= 0 || this.#isCongested) return false;
    if (this.#outbox.pendingBytes < this.#turnBytes) return true;
    this.#host.schedulePump("heavy");
    return false;
  }

  #takeTurn(stream: Http2Stream): void {
    if (!this.#sendSome(stream)) return;
    // The producer may have sent more from `onDrain`, which can put the stream back into `#overtaking`.
    this.#overtaking.delete(stream);
    this.#ready.add(stream);
  }

  flush(): void {
    this.#dataBytes = undefined;
    this.#outbox.flush(this.#socket);
    const bytesMax = this.#budget?.isShort ? 2 * shortBacklogBytes : this.#limits.socketBytes;
    this.#isCongested = this.#socket.writableLength > bytesMax;
  }

  /** Drops all output after the socket has closed. */
  clear(): void {
    this.#outbox.clear();
    this.#overtaking.clear();
    this.#ready.clear();
    this.#blocked.clear();
  }

  get #streamBytesMax(): number {
    return this.#budget?.isShort ? 0 : this.#limits.streamQueuedBytes;
  }

  get #turnBytes(): number {
    return this.#budget?.isShort ? shortBacklogBytes : this.#limits.turnBytes;
  }

  #countQueued(stream: Http2Stream, bytes: number): void {
    stream.queuedBytes += bytes;
    this.#queuedBytes += bytes;
    stream.memory.charge(bytes);
  }

  #frame(length: number, type: number, flags: number, streamId: number): number {
    const at = this.#outbox.reserve(frameHeaderBytes + length);
    this.#host.scheduleFlush();
    return putFrameHead(this.#outbox.bytes, at, length, type, flags, streamId);
  }

  /** Deducts a DATA frame from the windows and writes its header; returns the position of the payload. */
  #dataFrame(stream: Http2Stream, length: number): number {
    this.#countData(stream, length);
    const at = this.#frame(length, FrameType.data, 0, stream.id);
    this.#noteData(stream, at - frameHeaderBytes);
    return at;
  }

  #canSendNow(stream: Http2Stream, length: number): boolean {
    return (
      stream.queue.length === 0 &&
      length <= stream.sendWindowBytes &&
      length <= this.#windowBytes &&
      length <= this.#peerFrameBytes &&
      !this.#isCongested &&
      this.#outbox.pendingBytes < this.#turnBytes
    );
  }

  /** Schedules a stream with queued data; sends at once if no other stream is waiting. */
  #serve(stream: Http2Stream): void {
    if (this.#ready.has(stream) || this.#overtaking.has(stream) || this.#blocked.has(stream)) return;
    stream.memory.noteOutput({ isQueued: true });
    const isSmall = stream.queuedBytes < defaultFrameBytes && Buffer.isBuffer(stream.queue[0]);
    (isSmall ? this.#overtaking : this.#ready).add(stream);
    if (this.#ready.size + this.#overtaking.size === 1) this.pump();
    else this.#host.schedulePump("light");
  }

  /** Sends one DATA frame from the front of the queue. True if the stream can continue in the next round. */
  #sendSome(stream: Http2Stream): boolean {
    if (stream.sendWindowBytes <= 0) {
      this.#blocked.add(stream);
      return false;
    }
    const room = Math.min(this.#peerFrameBytes, this.#windowBytes, stream.sendWindowBytes);
    const front = stream.queue[0]!;
    assert(!("written" in front), "a write callback is never at the front of the queue");
    const isSent = Buffer.isBuffer(front) ? this.#sendQueued(stream, room) : this.#sendPulled(stream, front, room);
    if (!isSent || stream.isClosed) return false;
    this.#passCallbacks(stream);
    stream.memory.noteOutput({ isQueued: stream.queue.length > 0 });
    if (stream.stalledSweeps > 0) stream.memory.awaitClient(false);
    stream.stalledSweeps = 0;
    if (stream.isDrainWanted && stream.queuedBytes <= this.#streamBytesMax / 2) {
      stream.isDrainWanted = false;
      try {
        stream.receiver?.onDrain();
      } catch (error) {
        this.#host.onStreamError(stream, error);
      }
      if (stream.isClosed) return false;
    }
    if (stream.queue.length > 0) return true;
    if (stream.output === "ending") this.#end(stream);
    return false;
  }

  /** Combines small buffers in one frame. */
  #sendQueued(stream: Http2Stream, room: number): boolean {
    const length = Math.min(room, leadingBytes(stream.queue, room));
    this.#dataFrameHead(stream, length);
    let left = length;
    let taken = 0;
    while (left > 0) {
      const item = stream.queue[taken] as Buffer;
      const piece = item.length <= left ? item : item.subarray(0, left);
      this.#outbox.append(piece);
      left -= piece.length;
      if (piece.length === item.length) taken++;
      else stream.queue[taken] = item.subarray(piece.length);
    }
    stream.queue.splice(0, taken);
    this.#countQueued(stream, -length);
    return true;
  }

  #passCallbacks({ queue }: Http2Stream): void {
    for (;;) {
      const front = queue[0];
      if (front === undefined || !("written" in front)) return;
      this.#outbox.onceWritten(front.written);
      queue.shift();
    }
  }

  #sendPulled(stream: Http2Stream, queued: { source: PullSource; leftBytes: number }, room: number): boolean {
    const maxBytes = Math.min(room, queued.leftBytes);
    let bytes: Buffer | undefined;
    try {
      bytes = queued.source.pull(maxBytes);
    } catch (error) {
      const { failureTrailers } = queued.source;
      if (failureTrailers !== undefined && error instanceof EtcdError) {
        this.forget(stream);
        this.finish(stream, failureTrailers);
      } else this.#host.onStreamError(stream, error);
      return false;
    }
    if (bytes === undefined || stream.isClosed) return false;
    assert(bytes.length > 0 && bytes.length <= maxBytes, "a source gives 1 to maxBytes bytes");
    this.#dataFrameHead(stream, bytes.length);
    this.#outbox.append(bytes);
    const { spent } = queued.source;
    if (spent !== undefined) this.#outbox.onceWritten(() => freeBuffer(spent));
    queued.leftBytes -= bytes.length;
    if (queued.leftBytes === 0) {
      stream.queue.shift();
      queued.source.close?.();
    }
    return true;
  }

  /** Writes only the header of a DATA frame. The caller appends the payload. */
  #dataFrameHead(stream: Http2Stream, length: number): void {
    this.#countData(stream, length);
    const at = this.#outbox.reserve(frameHeaderBytes);
    this.#host.scheduleFlush();
    putFrameHead(this.#outbox.bytes, at, length, FrameType.data, 0, stream.id);
    this.#noteData(stream, at);
  }

  #countData(stream: Http2Stream, length: number): void {
    this.#windowBytes -= length;
    stream.sendWindowBytes -= length;
    this.#sentFrames++;
  }

  #noteData(stream: Http2Stream, at: number): void {
    this.#dataStreamId = stream.id;
    this.#dataAt = at;
    this.#dataBytes = this.#outbox.bytes;
  }

  #end(stream: Http2Stream): void {
    if (stream.trailers !== undefined) {
      this.headers(stream, stream.trailers, true);
      return;
    }
    if (this.#dataBytes !== undefined && this.#dataStreamId === stream.id) {
      addEndStream(this.#dataBytes, this.#dataAt);
    } else {
      this.#frame(0, FrameType.data, Flag.endStream, stream.id);
      this.#sentFrames++;
    }
    stream.output = "ended";
    this.#host.onOutputEnd(stream);
  }
}

/** Size of the buffers at the front of the queue, counted no further than `enough`. */
function leadingBytes(queue: readonly unknown[], enough: number): number {
  let bytes = 0;
  for (const item of queue) {
    if (!Buffer.isBuffer(item) || bytes >= enough) break;
    bytes += item.length;
  }
  return bytes;
}
