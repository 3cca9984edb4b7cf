import { Duplex } from "node:stream";
import type { Channel } from "./channel.ts";
import { creditBytes, outputWindowBytes, recordBytesMax, unconfirmedBytesMax } from "./limits.ts";
import { type Opened, ToMain, ToThread } from "./messages.ts";

type Callback = (error?: Error | null) => void;

interface Write {
  readonly chunks: readonly Buffer[];
  readonly callback: Callback;
  /** The write completes once at most this many bytes of output are unconfirmed. */
  readonly slackBytes: number;
  /** The position of the next byte to send, as an index into `chunks` and an offset in that chunk. */
  index: number;
  offset: number;
}

/**
 * The main thread's side of a connection that an I/O thread owns. It carries the plaintext, and implements the part of
 * `net.Socket` that the HTTP servers use. A write may complete while up to `unconfirmedBytesMax` bytes have not reached
 * the kernel. An empty write and `end` complete only when the kernel has accepted everything.
 */
export class ThreadSocket extends Duplex {
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly descriptor: number | undefined;
  /** Exists only with TLS, as on Node's sockets. */
  declare readonly encrypted?: true;
  readonly #channel: Channel;
  readonly #id: number;
  #write: Write | undefined;
  #onFinished: Callback | undefined;
  /** The output offsets up to which data was sent to the thread, a confirmation was requested, and one was received. */
  #sent = 0;
  #asked = 0;
  #confirmed = 0;
  /** The output offsets of the `confirm` messages that have not been answered yet, oldest first. */
  readonly #unconfirmed: number[] = [];
  #uncreditedBytes = 0;
  #isWaitingForRoom = false;
  #hasInputEnded = false;
  #hasOutputEnded = false;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(channel: Channel, { id, addresses, descriptor, client }: Opened & { readonly id: number }) {
    super({ allowHalfOpen: false });
    this.#channel = channel;
    this.#id = id;
    this.localAddress = addresses.localAddress;
    this.localPort = addresses.localPort;
    this.remoteAddress = addresses.remoteAddress;
    this.remotePort = addresses.remotePort;
    this.descriptor = descriptor;
    if (client !== undefined) this.encrypted = true;
  }

  /** Emits "timeout" after this long without input or output; 0 for never. */
  setTimeout(timeoutMs: number): this {
    clearTimeout(this.#idleTimer);
    const isWanted = timeoutMs > 0 && !this.destroyed;
    this.#idleTimer = isWanted ? setTimeout(() => this.emit("timeout"), timeoutMs).unref() : undefined;
    return this;
  }

  /** Closes the connection once all output is sent, without waiting for the client. */
  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once("finish", () => this.destroy());
  }

  /** Handles a message of the thread. */
  receive(kind: number, payload: Buffer): void {
    if (this.destroyed) return;
    this.#idleTimer?.refresh();
    switch (kind) {
      case ToMain.data:
        this.#uncreditedBytes += payload.length;
        this.push(payload);
        break;
      case ToMain.confirmed:
        this.#confirmed = this.#unconfirmed.shift()!;
        this.#pump();
        break;
      case ToMain.end:
        this.#hasInputEnded = true;
        // A real socket ends one iteration after its last data. The delay imitates that, so that Node's HTTP server can
        // still respond.
        setImmediate(() => setImmediate(() => this.#endInput()));
        break;
      case ToMain.finished:
        // `finished` can arrive unrequested: if a client half-closes right after its handshake, the thread's socket may
        // end by itself.
        this.#hasOutputEnded = this.#onFinished !== undefined;
        this.#onFinished?.();
        break;
      case ToMain.closed:
        // After an orderly close, buffered input can still be read.
        if (!(this.#hasInputEnded && this.#hasOutputEnded)) this.destroy();
    }
  }

  override _read(): void {
    for (; this.#uncreditedBytes >= creditBytes; this.#uncreditedBytes -= creditBytes) {
      this.#channel.send(ToThread.credit, this.#id);
    }
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: Callback): void {
    this.#begin([chunk], callback);
  }

  override _writev(chunks: { chunk: Buffer }[], callback: Callback): void {
    this.#begin(
      chunks.map(({ chunk }) => chunk),
      callback,
    );
  }

  override _final(callback: Callback): void {
    this.#onFinished = callback;
    this.#channel.send(ToThread.end, this.#id);
  }

  override _destroy(error: Error | null, callback: Callback): void {
    clearTimeout(this.#idleTimer);
    this.#channel.send(ToThread.destroy, this.#id);
    const write = this.#write;
    this.#write = undefined;
    write?.callback(error ?? new Error("the connection was closed during a write"));
    callback(error);
  }

  #endInput(): void {
    if (this.destroyed) return;
    this.push(null);
    // Emits "end" even if nobody reads.
    this.read(0);
  }

  #begin(chunks: readonly Buffer[], callback: Callback): void {
    const slackBytes = chunks.some(isEmpty) ? 0 : unconfirmedBytesMax;
    this.#write = { chunks, callback, slackBytes, index: 0, offset: 0 };
    this.#idleTimer?.refresh();
    this.#pump();
  }

  #pump(): void {
    const write = this.#write;
    if (write === undefined || this.#isWaitingForRoom) return;
    while (write.index < write.chunks.length) {
      if (this.#sent - this.#confirmed >= outputWindowBytes) return;
      if (this.#channel.isFull) {
        this.#waitForRoom();
        return;
      }
      this.#sendPiece(write);
      // Confirmation is requested at half of the limit, so that it can arrive before small writes have to wait.
      if (this.#sent - this.#asked >= unconfirmedBytesMax / 2) this.#askForConfirmation();
    }
    if (this.#sent - this.#confirmed <= write.slackBytes) {
      this.#write = undefined;
      write.callback();
    } else if (this.#asked < this.#sent) {
      this.#askForConfirmation();
    }
  }

  #sendPiece(write: Write): void {
    const chunk = write.chunks[write.index]!;
    const piece = chunk.length <= recordBytesMax ? chunk : chunk.subarray(write.offset, write.offset + recordBytesMax);
    if (piece.length > 0) this.#channel.send(ToThread.data, this.#id, piece);
    this.#sent += piece.length;
    write.offset += piece.length;
    if (write.offset < chunk.length) return;
    write.index++;
    write.offset = 0;
  }

  #askForConfirmation(): void {
    this.#asked = this.#sent;
    this.#unconfirmed.push(this.#sent);
    this.#channel.send(ToThread.confirm, this.#id);
  }

  #waitForRoom(): void {
    this.#isWaitingForRoom = true;
    this.#channel.onceRoom(() => {
      this.#isWaitingForRoom = false;
      this.#pump();
    });
  }
}

function isEmpty(chunk: Buffer): boolean {
  return chunk.length === 0;
}
