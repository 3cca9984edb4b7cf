import type { Duplex } from "node:stream";

const slabBytes = 64 * 1024;
/**
 * Buffers from this size on are passed to the socket without a copy; smaller ones are copied next to their neighbours.
 */
const appendBytesMin = 8 * 1024;
/** Up to this total size, pieces are copied into one buffer, which is cheaper than a `writev`. */
const joinBytesMax = 16 * 1024;

const nothing: Buffer = Buffer.alloc(0);

/**
 * An output buffer that all connections of a server share, so that idle connections need none. Each byte is written
 * only once, so the views that a socket still holds never change. A full buffer is replaced, and is garbage collected
 * when its last view is gone.
 */
export class Slab {
  bytes: Buffer = Buffer.allocUnsafeSlow(slabBytes);
  #used = 0;

  /** Reserves `length` bytes and returns their position in `this.bytes`. */
  reserve(length: number): number {
    if (this.#used + length > this.bytes.length) {
      this.bytes = Buffer.allocUnsafeSlow(Math.max(slabBytes, length));
      this.#used = 0;
    }
    const at = this.#used;
    this.#used += length;
    return at;
  }
}

/** The output of a connection in this event loop tick, in as few buffers as possible, in order. */
export class Outbox {
  readonly #slab: Slab;
  /** The buffer of the last `reserve`; [#start, #end) of it is the piece being filled. */
  bytes: Buffer;
  #start = 0;
  #end = 0;
  #pieces: Buffer[] = [];
  #pendingBytes = 0;
  #written: (() => void)[] = [];

  constructor(slab: Slab) {
    this.#slab = slab;
    this.bytes = slab.bytes;
  }

  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** Reserves `length` bytes and returns their position in `this.bytes`. The caller must fill all of them at once. */
  reserve(length: number): number {
    const at = this.#slab.reserve(length);
    // If another connection has written since, or the slab is new, a new piece begins.
    if (at !== this.#end || this.bytes !== this.#slab.bytes) {
      this.#seal();
      this.bytes = this.#slab.bytes;
      this.#start = at;
    }
    this.#end = at + length;
    this.#pendingBytes += length;
    return at;
  }

  /** Adds bytes that will not change any more. */
  append(bytes: Buffer): void {
    if (bytes.length < appendBytesMin) {
      const at = this.reserve(bytes.length);
      bytes.copy(this.bytes, at);
      return;
    }
    this.#seal();
    this.#pieces.push(bytes);
    this.#pendingBytes += bytes.length;
  }

  /** Calls `written` when the kernel has all output so far; never if the socket fails before. */
  onceWritten(written: () => void): void {
    this.#written.push(written);
  }

  /** Passes everything to the socket in one write (one `writev` if there are several pieces). */
  flush(socket: Duplex): void {
    if (this.#written.length > 0) this.#flushWithCallbacks(socket);
    if (this.#pendingBytes === 0) return;
    const pendingBytes = this.#pendingBytes;
    this.#pendingBytes = 0;
    if (this.#pieces.length === 0) {
      const piece = this.bytes.subarray(this.#start, this.#end);
      this.#start = this.#end;
      socket.write(piece);
      return;
    }
    this.#seal();
    const pieces = this.#pieces;
    this.#pieces = [];
    if (pendingBytes <= joinBytesMax) socket.write(Buffer.concat(pieces));
    else writeVector(socket, pieces);
  }

  /** Drops all pending output after the socket has closed. */
  clear(): void {
    this.#pieces = [];
    this.#written = [];
    this.#start = this.#end;
    this.#pendingBytes = 0;
  }

  /** Flushes and appends an empty write, whose callback runs when everything before it has been written. */
  #flushWithCallbacks(socket: Duplex): void {
    const heard = this.#written;
    this.#written = [];
    this.#seal();
    socket.cork();
    for (const piece of this.#pieces.splice(0)) socket.write(piece);
    socket.write(nothing, (error) => {
      if (!error) for (const written of heard) written();
    });
    socket.uncork();
    this.#pendingBytes = 0;
  }

  #seal(): void {
    if (this.#start < this.#end) this.#pieces.push(this.bytes.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}

function writeVector(socket: Duplex, pieces: readonly Buffer[]): void {
  socket.cork();
  for (const piece of pieces) socket.write(piece);
  socket.uncork();
}
