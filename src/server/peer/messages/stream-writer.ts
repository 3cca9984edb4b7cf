import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { afterAbout, type Clock, type MonotonicMs, type Timer } from "../../../platform/base/index.ts";
import { type Message, MessageType } from "../../../raft/index.ts";
import { estimatedBytes } from "../codec/message.ts";
import type { StreamEncoder } from "../codec/msgapp.ts";
import {
  joinedChunkBytesMax,
  linkHeartbeatMs,
  socketBacklogBytesMax,
  streamQueueBytesMax,
  streamQueueMessagesMax,
} from "../limits.ts";

interface StreamWriterOptions {
  /** A new connection starts with a new encoder. */
  readonly encoder: () => StreamEncoder;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly onSent: (bytes: number) => void;
  /** Called when the connection has closed. `lost` is true if queued messages were dropped with it. */
  readonly onClosed: (reason: string, lost: boolean) => void;
}

interface Connection {
  readonly response: ServerResponse;
  readonly socket: Socket;
  readonly encoder: StreamEncoder;
  timer: Timer;
  /** Since when the socket has accepted no more bytes; undefined while it does. */
  stuckSinceMs: MonotonicMs | undefined;
}

/**
 * This member's end of a stream that another one reads: an endless HTTP response. `flush` sends as many messages as the
 * socket accepts; the others wait in a queue with a limit for messages and for bytes.
 */
export class StreamWriter {
  readonly #options: StreamWriterOptions;
  #connection: Connection | undefined;
  #queue: Message[] = [];
  #queueBytes = 0;

  constructor(options: StreamWriterOptions) {
    this.#options = options;
  }

  /** There is a reader, so messages may be added. */
  get isOpen(): boolean {
    return this.#connection !== undefined;
  }

  /** Uses a response whose head has been sent; the previous one is closed. */
  attach(response: ServerResponse): void {
    this.close("replaced by a newer stream");
    const { socket, chunkedEncoding } = response;
    // The reader has already gone, or uses HTTP/1.0, which has no chunks.
    if (socket === null || !chunkedEncoding) {
      response.destroy();
      return;
    }
    const connection: Connection = {
      response,
      socket,
      encoder: this.#options.encoder(),
      timer: this.#heartbeatTimer(),
      stuckSinceMs: undefined,
    };
    this.#connection = connection;
    response.on("error", (error) => this.#lost(response, error.message));
    response.on("close", () => this.#lost(response, "closed by the reader"));
    socket.on("drain", () => {
      if (this.#connection !== connection) return;
      connection.stuckSinceMs = undefined;
      this.flush();
    });
  }

  /** Queues a message. The stream must be open. Returns false, and drops the message, if the queue is full. */
  add(message: Message): boolean {
    const last = this.#queue.at(-1);
    if (last !== undefined && supersedes(message, last)) this.#queueBytes -= estimatedBytes(this.#queue.pop()!);
    const bytes = estimatedBytes(message);
    if (this.#queue.length >= streamQueueMessagesMax || this.#queueBytes + bytes > streamQueueBytesMax) {
      return false;
    }
    this.#queue.push(message);
    this.#queueBytes += bytes;
    return true;
  }

  /** Writes waiting messages, as far as the socket accepts them. */
  flush(): void {
    const connection = this.#connection;
    if (connection === undefined || connection.stuckSinceMs !== undefined) return;
    while (this.#queue.length > 0) {
      const room = socketBacklogBytesMax - connection.socket.writableLength;
      if (room <= 0) {
        connection.stuckSinceMs = this.#options.clock.monotonicMs();
        return;
      }
      this.#writeSome(connection, room);
    }
  }

  /** Writes one chunk of at least `room` bytes, or everything. */
  #writeSome({ socket, encoder }: Connection, room: number): void {
    let sent = 0;
    let written = 0;
    const pieces: Buffer[] = [];
    while (written < this.#queue.length && sent < room) {
      const message = this.#queue[written++]!;
      this.#queueBytes -= estimatedBytes(message);
      for (const piece of encoder.encode(message)) {
        pieces.push(piece);
        sent += piece.length;
      }
    }
    writeChunk(socket, pieces, sent);
    this.#queue = written === this.#queue.length ? [] : this.#queue.slice(written);
    this.#options.onSent(sent);
  }

  /** Ends the HTTP response and destroys the connection, without waiting for the socket to drain. */
  close(reason: string): void {
    const response = this.#connection?.response;
    if (response === undefined) return;
    response.end();
    this.#lost(response, reason);
  }

  #heartbeatTimer(): Timer {
    return afterAbout(this.#options.clock, linkHeartbeatMs, () => this.#tick());
  }

  #tick(): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    const { stuckSinceMs, response, socket, encoder } = connection;
    if (stuckSinceMs === undefined) {
      writeChunk(socket, [encoder.heartbeat], encoder.heartbeat.length);
    } else if (this.#options.clock.monotonicMs() - stuckSinceMs >= this.#options.timeoutMs) {
      this.#lost(response, `the reader stalled for ${this.#options.timeoutMs} ms`);
      return;
    }
    connection.timer = this.#heartbeatTimer();
  }

  #lost(response: ServerResponse, reason: string): void {
    const connection = this.#connection;
    if (connection?.response !== response) return;
    this.#connection = undefined;
    connection.timer.cancel();
    const lost = this.#queue.length > 0;
    this.#queue = [];
    this.#queueBytes = 0;
    response.destroy();
    this.#options.onClosed(reason, lost);
  }
}

/**
 * A lagging follower gets an empty append for each heartbeat, and so for each round of linearizable reads. They would
 * overflow the queue of a slow link, and raft would then send everything in it again.
 */
function supersedes(next: Message, last: Message): boolean {
  const areAppends = last.type === MessageType.app && next.type === MessageType.app;
  return areAppends && last.entries.length === 0 && last.index === next.index && last.term === next.term;
}

// A chunk of a body in chunked coding (RFC 9112, 7.1): its size in hexadecimal digits, CRLF, the bytes, CRLF.

/**
 * Writes all pieces, `bytes` in total, as one chunk of an HTTP response whose headers have been sent. It bypasses
 * `ServerResponse.write`, which costs several times as much. That matters because a leader with a single client writes
 * one chunk per request and follower. The pieces of a large chunk are not copied, and must not be modified.
 */
export function writeChunk(socket: Socket, pieces: readonly Buffer[], bytes: number): void {
  const size = `${bytes.toString(16)}\r\n`;
  if (bytes <= joinedChunkBytesMax) {
    socket.write(joined(size, pieces, bytes));
    return;
  }
  socket.cork();
  socket.write(size, "latin1");
  for (const piece of pieces) socket.write(piece);
  socket.write("\r\n", "latin1");
  socket.uncork();
}

function joined(size: string, pieces: readonly Buffer[], bytes: number): Buffer {
  const chunk = Buffer.allocUnsafe(size.length + bytes + 2);
  let at = chunk.write(size, "latin1");
  for (const piece of pieces) {
    chunk.set(piece, at);
    at += piece.length;
  }
  chunk[at] = 0x0d;
  chunk[at + 1] = 0x0a;
  return chunk;
}
