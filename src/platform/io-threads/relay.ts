import type { Duplex } from "node:stream";
import type { Clock } from "../base/index.ts";
import type { Channel } from "./channel.ts";
import { creditBytes, inputWindowBytes, lingerMs } from "./limits.ts";
import { ToMain, ToThread } from "./messages.ts";

const nothing: Buffer = Buffer.alloc(0);

interface RelayOptions {
  readonly id: number;
  readonly channel: Channel;
  readonly clock: Clock;
}

/** An I/O thread's side of a connection: passes plaintext between the socket and a `ThreadSocket`. */
export class Relay {
  readonly #socket: Duplex;
  readonly #id: number;
  readonly #channel: Channel;
  readonly #clock: Clock;
  #windowBytes = inputWindowBytes;
  #isWaitingForRoom = false;
  #isCorked = false;
  #isClosing = false;

  constructor(socket: Duplex, { id, channel, clock }: RelayOptions) {
    this.#socket = socket;
    this.#id = id;
    this.#channel = channel;
    this.#clock = clock;
    // The main thread decides whether to close the connection after the client has half-closed it.
    socket.allowHalfOpen = true;
    socket.on("error", () => socket.destroy());
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("finish", () => channel.send(ToMain.finished, id));
    if (socket.readableEnded) channel.send(ToMain.end, id);
    else socket.on("end", () => channel.send(ToMain.end, id));
  }

  /** Handles a message of the main thread. */
  receive(kind: number, payload: Buffer): void {
    if (this.#socket.destroyed) return;
    switch (kind) {
      case ToThread.data:
        this.#write(payload);
        break;
      case ToThread.confirm:
        this.#onceWritten(() => this.#channel.send(ToMain.confirmed, this.#id));
        break;
      case ToThread.credit:
        this.#windowBytes += creditBytes;
        this.#resume();
        break;
      case ToThread.end:
        this.#socket.end();
        break;
      case ToThread.destroy:
        this.#close();
    }
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosing) return;
    this.#channel.send(ToMain.data, this.#id, chunk);
    this.#windowBytes -= chunk.length;
    if (this.#channel.isFull && !this.#isWaitingForRoom) {
      this.#isWaitingForRoom = true;
      this.#channel.onceRoom(() => {
        this.#isWaitingForRoom = false;
        this.#resume();
      });
    }
    if (this.#windowBytes <= 0 || this.#isWaitingForRoom) this.#socket.pause();
  }

  #resume(): void {
    if (this.#windowBytes > 0 && !this.#isWaitingForRoom) this.#socket.resume();
  }

  /** Corks the socket until the current batch of messages is handled, so that their writes share a system call. */
  #write(payload: Buffer): void {
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      process.nextTick(Relay.#uncork, this);
    }
    this.#socket.write(payload);
  }

  static #uncork(this: void, relay: Relay): void {
    relay.#isCorked = false;
    relay.#socket.uncork();
  }

  /** Calls `written` once the kernel has accepted all output so far. It is not called if the socket fails first. */
  #onceWritten(written: () => void): void {
    const socket = this.#socket;
    if (socket.writableLength === 0) {
      written();
      return;
    }
    socket.write(nothing, (error) => {
      if (!error && !socket.destroyed) written();
    });
  }

  /**
   * Flushes the output for up to `lingerMs` before closing, because the main thread may already regard it as written.
   */
  #close(): void {
    const socket = this.#socket;
    const destroy = (): void => void socket.destroy();
    this.#isClosing = true;
    if (socket.writableLength === 0) {
      destroy();
      return;
    }
    const timer = this.#clock.after(lingerMs, destroy);
    socket.once("close", () => timer.cancel());
    if (socket.writableEnded) socket.once("finish", destroy);
    else this.#onceWritten(destroy);
  }
}
