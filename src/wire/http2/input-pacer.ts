import type { Duplex } from "node:stream";
import type { Clock, MonotonicMs, Turns } from "../../platform/base/index.ts";

/** A frame counts once more for each multiple of this size, because a large frame may hold a hundred puts. */
const countedFrameBytes = 512;
/** A connection's turn also ends after this time, as one small request may take a millisecond to serve. */
const turnMs = 2;
/** The clock is read once per this many frames. */
const framesPerCheck = 4;
/** An essential connection keeps its priority while a turn leaves at most this much unread, about 170 renewals. */
const essentialBytesMax = 4 * 1024;

export interface PacedInput {
  /** The connection reads nothing more. */
  readonly isOver: boolean;
  /** The client does not take its output, so its input is not read either. */
  readonly isCongested: boolean;
  /** See `MemoryAccount.isEssential`. */
  readonly isEssential: boolean;
  /** Serves the frames of a chunk until `countFrame` returns false. @returns the number of bytes read */
  readFrames(chunk: Buffer): number;
}

interface PacerOptions {
  readonly socket: Duplex;
  readonly clock: Clock;
  readonly turns: Turns;
  readonly turnFrames: number;
}

/**
 * Decides when a connection's input is processed. Connections take turns, each limited in frames and in time, so that
 * one busy client cannot starve the others.
 */
export class InputPacer {
  readonly #input: PacedInput;
  readonly #socket: Duplex;
  readonly #clock: Clock;
  readonly #turns: Turns;
  readonly #turnFrames: number;
  /** Chunks that wait for the connection's turn. */
  readonly #unread: Buffer[] = [];
  #unreadBytes = 0;
  #framesLeft: number;
  #uncheckedFrames = 0;
  #beganMs: MonotonicMs = 0;
  /** The thread's CPU time when the turn began. It is read only if the previous turn was used up. */
  #beganCpuMs: number | undefined;
  #isHeavy = false;
  #isWaiting = false;
  #isResetDue = false;

  constructor(input: PacedInput, { socket, clock, turns, turnFrames }: PacerOptions) {
    this.#input = input;
    this.#socket = socket;
    this.#clock = clock;
    this.#turns = turns;
    this.#framesLeft = this.#turnFrames = turnFrames;
  }

  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  /** Input is not read until the connection's next turn. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  push(chunk: Buffer): void {
    if (!this.#isWaiting && this.#turns.admits()) {
      this.#beganMs = this.#clock.monotonicMs();
      this.#beganCpuMs = undefined;
      this.#read(chunk);
      this.#endTurn();
      return;
    }
    this.#unread.push(chunk);
    this.#unreadBytes += chunk.length;
    // Pausing costs two system calls, so it happens only when a second chunk arrives during the wait. A client that
    // sends one request at a time never causes it.
    if (this.#isWaiting) this.#socket.pause();
    else this.#awaitTurn();
  }

  /** Whether the turn goes on after a frame of this size. */
  countFrame(bytes: number): boolean {
    this.#framesLeft -= 1 + Math.floor(bytes / countedFrameBytes);
    if (++this.#uncheckedFrames === framesPerCheck) {
      this.#uncheckedFrames = 0;
      if (this.#isTimeUp()) this.#framesLeft = 0;
    }
    return this.#framesLeft > 0;
  }

  /**
   * Waiting for a CPU does not use up a turn. On a busy host, each iteration of the event loop would otherwise serve
   * only a few requests, and the backlog would grow.
   */
  #isTimeUp(): boolean {
    if (this.#clock.monotonicMs() - this.#beganMs < turnMs) return false;
    return this.#beganCpuMs === undefined || this.#clock.cpuMs!() - this.#beganCpuMs >= turnMs;
  }

  #read(chunk: Buffer): void {
    const read = this.#input.readFrames(chunk);
    if (read === chunk.length || this.#input.isOver) return;
    this.#unread.unshift(chunk.subarray(read));
    this.#unreadBytes += chunk.length - read;
  }

  #endTurn(): void {
    const spentMs = this.#clock.monotonicMs() - this.#beganMs;
    this.#turns.spend(spentMs);
    if (this.#input.isOver) return;
    // A garbage collection can make any turn slow. That alone must not put lease renewals behind all heavy work.
    const isSlow = this.#framesLeft <= 0 || spentMs >= turnMs;
    this.#isHeavy = this.#input.isEssential ? this.#unreadBytes > essentialBytesMax : isSlow;
    if (this.#framesLeft <= 0) {
      this.#socket.pause();
      this.#awaitTurn();
    } else if (this.#framesLeft < this.#turnFrames / 2) this.#resetSoon();
  }

  #awaitTurn(): void {
    this.#isWaiting = true;
    const weight = this.#input.isEssential ? "essential" : "light";
    this.#turns.wait(() => this.#resume(), this.#isHeavy ? "heavy" : weight);
  }

  #resume(): void {
    if (this.#input.isOver) return;
    this.#isWaiting = false;
    this.#framesLeft = this.#turnFrames;
    this.#beganMs = this.#clock.monotonicMs();
    this.#beganCpuMs = this.#isHeavy ? this.#clock.cpuMs?.() : undefined;
    while (this.#framesLeft > 0 && !this.#input.isOver && this.#unread.length > 0) {
      const chunk = this.#unread.shift()!;
      this.#unreadBytes -= chunk.length;
      this.#read(chunk);
    }
    this.#endTurn();
    if (!this.#isWaiting && !this.#input.isCongested) this.#socket.resume();
  }

  /** Refills the frame allowance in the next tick. After only a few frames, that would cost more than reading them. */
  #resetSoon(): void {
    if (this.#isResetDue) return;
    this.#isResetDue = true;
    this.#clock.soon(() => {
      this.#isResetDue = false;
      this.#framesLeft = this.#turnFrames;
    });
  }
}
