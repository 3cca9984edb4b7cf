// A channel carries ordered messages between two threads, through one ring buffer for each direction. Neither side
// blocks or polls. Each waits asynchronously on its signal, a counter that the other side increments after it has
// written records or has freed space that was requested.
import { recordBytesMax, recordsPerTick, ringBytes } from "./limits.ts";
import { createRingMemory, type OnRecord, Ring } from "./ring.ts";

/** The memory of one side. */
interface Side {
  /** The ring buffer from which this side reads. */
  readonly ring: SharedArrayBuffer;
  /** Two int32 words: this side's signal counter, and a flag that is 1 while it waits for room in the other ring. */
  readonly flags: SharedArrayBuffer;
}

const signalWord = 0;
const wantsRoomWord = 1;

/** One end of a channel. It can be sent with `postMessage`. */
export interface ChannelEnd {
  readonly own: Side;
  readonly other: Side;
}

export function createChannelEnds(bytes: number = ringBytes): [ChannelEnd, ChannelEnd] {
  const createSide = (): Side => ({ ring: createRingMemory(bytes), flags: new SharedArrayBuffer(8) });
  const [first, second] = [createSide(), createSide()];
  return [
    { own: first, other: second },
    { own: second, other: first },
  ];
}

/** A long message is split into several records. All except the last have this kind. */
const partKind = 0;

const nothing: Buffer = Buffer.alloc(0);

interface ChannelOptions {
  /** Called for each complete message. The payload is a copy, which the receiver may keep. */
  readonly onMessage: OnRecord;
  /** Calls `wake` once the current batch of messages has been sent. */
  readonly afterBatch: (wake: () => void) => void;
}

/** Sends and receives messages at one end of a channel. Waiting for messages does not keep the event loop alive. */
export class Channel {
  readonly #options: ChannelOptions;
  readonly #input: Ring;
  readonly #output: Ring;
  readonly #ownFlags: Int32Array;
  readonly #otherFlags: Int32Array;
  readonly #partBytesMax: number;
  /** Records that did not fit into the ring. This stays small because senders send no more data while `isFull`. */
  readonly #backlog: { readonly kind: number; readonly id: number; readonly payload: Buffer }[] = [];
  /** The listeners of `onceRoom`. Each connection has at most one. */
  readonly #waiting: (() => void)[] = [];
  readonly #parts: Buffer[] = [];
  #isWakeDue = false;
  #isClosed = false;

  constructor({ own, other }: ChannelEnd, options: ChannelOptions) {
    this.#options = options;
    this.#input = new Ring(own.ring);
    this.#output = new Ring(other.ring);
    this.#ownFlags = new Int32Array(own.flags);
    this.#otherFlags = new Int32Array(other.flags);
    this.#partBytesMax = Math.min(recordBytesMax, this.#output.payloadBytesMax);
    setImmediate(this.#run);
  }

  get isFull(): boolean {
    return this.#backlog.length > 0;
  }

  /**
   * Copies the payload before it returns.
   * @param kind - 1 to 254
   */
  send(kind: number, id: number, payload: Buffer = nothing): void {
    if (this.#isClosed) return;
    let rest = payload;
    while (rest.length > this.#partBytesMax) {
      this.#sendRecord(partKind, id, rest.subarray(0, this.#partBytesMax));
      rest = rest.subarray(this.#partBytesMax);
    }
    this.#sendRecord(kind, id, rest);
  }

  /** Calls `listener` once the channel has room again, in order of registration. Call this only while `isFull`. */
  onceRoom(listener: () => void): void {
    this.#waiting.push(listener);
  }

  /** Sends and receives nothing more. */
  close(): void {
    this.#isClosed = true;
    this.#backlog.length = 0;
    this.#waiting.length = 0;
    // This ends a pending `Atomics.waitAsync`, which would otherwise keep the shared memory alive forever.
    signal(this.#ownFlags);
  }

  #sendRecord(kind: number, id: number, payload: Buffer): void {
    if (this.isFull || !this.#write(kind, id, payload)) this.#backlog.push({ kind, id, payload: Buffer.from(payload) });
  }

  #write(kind: number, id: number, payload: Buffer): boolean {
    if (!this.#output.write(kind, id, payload)) {
      Atomics.store(this.#ownFlags, wantsRoomWord, 1);
      // The other side may have made room just before it could see the flag.
      if (!this.#output.write(kind, id, payload)) return false;
    }
    if (!this.#isWakeDue) {
      this.#isWakeDue = true;
      this.#options.afterBatch(this.#wake);
    }
    return true;
  }

  readonly #wake = (): void => {
    this.#isWakeDue = false;
    signal(this.#otherFlags);
  };

  readonly #run = (): void => {
    if (this.#isClosed) return;
    // The signal is read before the ring, so that any later signal makes the wait below return and is not missed.
    const seen = Atomics.load(this.#ownFlags, signalWord);
    let isDrained = false;
    try {
      this.#sendBacklog();
      isDrained = this.#receive();
    } finally {
      if (Atomics.exchange(this.#otherFlags, wantsRoomWord, 0) === 1) signal(this.#otherFlags);
      const wait = isDrained ? Atomics.waitAsync(this.#ownFlags, signalWord, seen) : undefined;
      if (wait?.async) void wait.value.then(this.#run);
      else setImmediate(this.#run);
    }
  };

  #sendBacklog(): void {
    let sent = 0;
    for (const { kind, id, payload } of this.#backlog) {
      if (!this.#write(kind, id, payload)) break;
      sent++;
    }
    if (sent > 0) this.#backlog.splice(0, sent);
    while (!this.isFull && this.#waiting.length > 0) this.#waiting.shift()!();
  }

  /** @returns false if records are left for the next tick */
  #receive(): boolean {
    let bytes = 0;
    for (let records = 0; records < recordsPerTick && bytes < ringBytes && !this.#isClosed; records++) {
      const size = this.#input.read(this.#onRecord);
      if (size === 0) return true;
      bytes += size;
    }
    return false;
  }

  readonly #onRecord: OnRecord = (kind, id, payload) => {
    if (kind === partKind) {
      this.#parts.push(payload);
    } else if (this.#parts.length === 0) {
      this.#options.onMessage(kind, id, payload);
    } else {
      this.#options.onMessage(kind, id, Buffer.concat([...this.#parts.splice(0), payload]));
    }
  };
}

function signal(flags: Int32Array): void {
  Atomics.add(flags, signalWord, 1);
  Atomics.notify(flags, signalWord);
}
