import type { Clock, MonotonicMs, Timer } from "../base/index.ts";
import { handshakesMsPerTick, readAtOnceMax, resumedPerTick, rotatedAtOnce, rotationMs } from "./limits.ts";

/** The undocumented native handle of Node's TLS sockets. */
interface Handshake {
  /** Called before the client's first message is processed. */
  onhandshakestart(nowMs: number): void;
  readStart(): void;
  /** Leaves the client's data in the kernel. Does nothing once the socket is closed. */
  readStop(): void;
}

export interface HandshakeSocket {
  /** The native handle, which is null once the socket is closed. */
  readonly ssl: Handshake | null;
}

interface Watched {
  readonly socket: HandshakeSocket;
  /** The handle is cached because many sockets may have to be paused in one tick. */
  readonly ssl: Handshake;
  /** The start of the current pause, or undefined while the socket is being read. */
  stoppedAtMs: MonotonicMs | undefined;
  /** Total of the pauses that have ended. */
  pausedMs: number;
  /** The value of `pausedMs` at the client's last message. */
  pausedBeforeMessageMs: number;
}

/**
 * Limits the time spent on handshakes per event loop tick. Many clients may send at the same moment; after a few
 * milliseconds, the remaining handshakes are paused until later ticks. Pausing takes time too, so only a limited number
 * of sockets are read at once. If there are more, they are read in rotation.
 */
export class HandshakeThrottle {
  readonly #clock: Clock;
  #sinceMs: MonotonicMs | undefined;
  #rotation: Timer | undefined;
  /** Unfinished handshakes. */
  readonly #watched = new Map<HandshakeSocket, Watched>();
  /** The sockets that are being read, oldest first. */
  readonly #reading = new Set<Watched>();
  /**
   * The paused sockets, oldest first. A handshake may finish in the tick in which it is paused. Its socket is still
   * resumed from here, but is never paused again.
   */
  readonly #stopped: Watched[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** To be called with each new socket. */
  watch(socket: HandshakeSocket): void {
    const { ssl } = socket;
    if (ssl === null) return;
    const watched: Watched = { socket, ssl, stoppedAtMs: undefined, pausedMs: 0, pausedBeforeMessageMs: 0 };
    this.#watched.set(socket, watched);
    this.#reading.add(watched);
    if (this.#reading.size > readAtOnceMax) this.#rotate(readAtOnceMax);
    const { onhandshakestart } = ssl;
    ssl.onhandshakestart = (nowMs) => {
      this.heard(socket);
      onhandshakestart.call(ssl, nowMs);
    };
  }

  /** To be called when a handshake has succeeded or failed. */
  forget(socket: HandshakeSocket): void {
    const watched = this.#watched.get(socket);
    if (watched === undefined) return;
    this.#watched.delete(socket);
    this.#reading.delete(watched);
  }

  /** How long pauses may have delayed an unfinished handshake in total. */
  pausedMs(socket: HandshakeSocket, nowMs: MonotonicMs): number {
    const watched = this.#watched.get(socket);
    if (watched === undefined) return 0;
    return watched.pausedMs + nowMs - (watched.stoppedAtMs ?? nowMs);
  }

  /** Call this for each handshake message from a client. It pauses all handshakes once the tick's time is used up. */
  heard(socket: HandshakeSocket): void {
    const watched = this.#watched.get(socket);
    if (watched !== undefined) watched.pausedBeforeMessageMs = watched.pausedMs;
    const nowMs = this.#clock.monotonicMs();
    if (this.#sinceMs === undefined) this.#beginTick(nowMs);
    else if (nowMs - this.#sinceMs >= handshakesMsPerTick) this.#stopAll(nowMs);
  }

  #beginTick(nowMs: MonotonicMs): void {
    this.#sinceMs = nowMs;
    this.#clock.soon(this.#endTick);
  }

  #stopAll(nowMs: MonotonicMs): void {
    for (const watched of this.#reading) this.#stop(watched, nowMs);
  }

  #stop(watched: Watched, nowMs: MonotonicMs): void {
    watched.ssl.readStop();
    watched.stoppedAtMs = nowMs;
    this.#reading.delete(watched);
    this.#stopped.push(watched);
  }

  /** Pauses the sockets that have been read longest, until `keptCount` remain. */
  #rotate(keptCount: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const watched of this.#reading) {
      if (this.#reading.size <= keptCount) break;
      // The socket has been read for many ticks, so no message was waiting during the pauses since its last one.
      watched.pausedMs = watched.pausedBeforeMessageMs;
      this.#stop(watched, nowMs);
    }
    this.#scheduleResume(nowMs);
  }

  #scheduleResume(nowMs: MonotonicMs): void {
    if (this.#stopped.length === 0 || this.#sinceMs !== undefined) return;
    if (this.#reading.size < readAtOnceMax) {
      this.#beginTick(nowMs);
      return;
    }
    // Without this delay, silent clients would keep the event loop busy.
    this.#rotation ??= this.#clock.after(rotationMs, () => {
      this.#rotation = undefined;
      this.#rotate(readAtOnceMax - rotatedAtOnce);
    });
  }

  readonly #endTick = (): void => {
    const nowMs = this.#clock.monotonicMs();
    this.#sinceMs = undefined;
    const count = Math.min(resumedPerTick, readAtOnceMax - this.#reading.size);
    for (const watched of this.#stopped.splice(0, count)) {
      const { socket } = watched;
      if (socket.ssl === null) continue;
      socket.ssl.readStart();
      watched.pausedMs = this.pausedMs(socket, nowMs);
      watched.stoppedAtMs = undefined;
      if (this.#watched.has(socket)) this.#reading.add(watched);
    }
    this.#scheduleResume(nowMs);
  };
}
