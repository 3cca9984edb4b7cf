import { Duplex } from "node:stream";
import { Queue, type Random } from "../../../src/platform/base/index.ts";
import { between } from "./dice.ts";
import type { Incarnation } from "./incarnation.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

/** The conditions of all connections to one address. */
export interface PathConditions {
  /** Packets are dropped, and retransmitted when the fault ends. */
  readonly isSilent?: boolean;
  /** Only the connections from before this time are silent, as behind a NAT that has lost its entries. */
  readonly forgottenAtMs?: number;
  readonly delayMs?: number;
  readonly bytesPerMs?: number;
}

interface Listener {
  readonly process: Incarnation;
  accept(socket: Duplex): void;
}

const retransmitMs = 200;
const segmentBytes = 32 << 10;
const sendBufferBytes = 256 << 10;

/** TCP between clients, proxies and the members' client ports. */
export class StreamNetwork {
  sentBytes = 0;
  readonly listeners = new Map<string, Listener>();
  readonly conditions = new Map<string, PathConditions>();
  /** Each open socket, with its process and a function that resets the other end. */
  readonly #sockets = new Map<Duplex, { readonly process: Incarnation; reset(): void }>();
  readonly #loop: VirtualLoop;
  readonly #random: Random;

  constructor(loop: VirtualLoop, random: Random) {
    this.#loop = loop;
    this.#random = random;
  }

  get socketCount(): number {
    return this.#sockets.size;
  }

  async dial(process: Incarnation, url: string): Promise<Duplex> {
    await process.sleep(1 + 2 * (this.conditions.get(url)?.delayMs ?? 0));
    while (this.conditions.get(url)?.isSilent) await process.sleep(retransmitMs);
    const listener = this.listeners.get(url);
    if (listener === undefined || listener.process.isOver) throw new Error("connection refused");
    const near: Duplex = this.#open(url, process, { process: listener.process, socket: () => far });
    const far: Duplex = this.#open(url, listener.process, { process, socket: () => near });
    listener.process.after(0, () => listener.accept(far));
    return near;
  }

  /** Resets the connections of processes that have ended. */
  sweep(): void {
    for (const { process, reset } of this.#sockets.values()) if (process.isOver) reset();
  }

  #open(url: string, process: Incarnation, peer: { readonly process: Incarnation; socket(): Duplex }): Duplex {
    const loop = this.#loop;
    const openedMs = loop.nowMs;
    const queue = new Queue<{ readonly dueMs: number; readonly item: Buffer | "end" | "reset" }>();
    let queuedBytes = 0;
    let onRoom: (() => void) | undefined;
    const deliver = (): void => {
      const { isSilent, forgottenAtMs = 0 } = this.conditions.get(url) ?? {};
      if (isSilent || openedMs < forgottenAtMs) {
        peer.process.after(retransmitMs, deliver);
        return;
      }
      do {
        const { item } = queue.shift()!;
        if (Buffer.isBuffer(item)) queuedBytes -= item.length;
        if (item === "reset") peer.socket().destroy();
        else if (!peer.socket().destroyed) peer.socket().push(item === "end" ? null : item);
      } while (queue.first !== undefined && queue.first.dueMs <= loop.nowMs);
      if (queue.first !== undefined) peer.process.after(queue.first.dueMs - loop.nowMs, deliver);
      if (onRoom === undefined || queuedBytes > sendBufferBytes) return;
      process.after(0, onRoom);
      onRoom = undefined;
    };
    const send = (item: Buffer | "end" | "reset"): void => {
      const { delayMs = 0, bytesPerMs = 1e5 } = this.conditions.get(url) ?? {};
      const bytes = Buffer.isBuffer(item) ? item.length : 0;
      const earliestMs = loop.nowMs + delayMs + between(this.#random, [0.05, 2]);
      const dueMs = Math.max(earliestMs, queue.last?.dueMs ?? 0) + bytes / bytesPerMs;
      queuedBytes += bytes;
      this.sentBytes += bytes;
      queue.push({ dueMs, item });
      if (queue.length === 1) peer.process.after(dueMs - loop.nowMs, deliver);
    };
    const reset = (): void => {
      if (this.#sockets.delete(socket)) send("reset");
    };
    const socket = new Duplex({
      read() {},
      writev(chunks, done) {
        if (process.isOver) return;
        // The writer may reuse its buffers, so they are copied.
        const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
        for (let at = 0; at < bytes.length; at += segmentBytes) send(bytes.subarray(at, at + segmentBytes));
        if (queuedBytes > sendBufferBytes) onRoom = done;
        else done();
      },
      final(done) {
        send("end");
        done();
      },
      destroy(error, done) {
        reset();
        done(error);
      },
    });
    this.#sockets.set(socket, { process, reset });
    return socket;
  }
}
