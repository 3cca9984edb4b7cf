import type { Clock, MonotonicMs } from "../base/index.ts";
import { handshakesMsPerTick, resumedPerTick } from "./limits.ts";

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
  /** The handle is cached because thousands of sockets may have to be paused in one tick. */
  readonly ssl: Handshake;
  /** The start of the current pause, or undefined while the socket is being read. */
  stoppedAtMs: MonotonicMs | undefined;
  /** Total of the pauses that have ended. */
  pausedMs: number;
}

/**
 * Limits the time spent on handshakes per event loop tick. Many clients may send at the same moment; after a few
 * milliseconds, the remaining handshakes are paused until later ticks.
 */
export class HandshakeThrottle {
  readonly #clock: Clock;
  #sinceMs: MonotonicMs | undefined;
  /** Unfinished handshakes. */
  readonly #watched = new Map<HandshakeSocket, Watched>();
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
    const watched: Watched = { socket, ssl, stoppedAtMs: undefined, pausedMs: 0 };
    this.#watched.set(socket, watched);
    this.#reading.add(watched);
    const { onhandshakestart } = ssl;
    ssl.onhandshakestart = (nowMs) => {
      this.heard();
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

  /** How long the socket of an unfinished handshake has been paused in total. */
  pausedMs(socket: HandshakeSocket, nowMs: MonotonicMs): number {
    const watched = this.#watched.get(socket);
    if (watched === undefined) return 0;
    return watched.pausedMs + nowMs - (watched.stoppedAtMs ?? nowMs);
  }

  /** Call this for each handshake message from a client. It pauses all handshakes once the tick's time is used up. */
  heard(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#sinceMs === undefined) this.#beginTick(nowMs);
    else if (nowMs - this.#sinceMs >= handshakesMsPerTick) this.#stopAll(nowMs);
  }

  #beginTick(nowMs: MonotonicMs): void {
    this.#sinceMs = nowMs;
    this.#clock.soon(this.#endTick);
  }

  #stopAll(nowMs: MonotonicMs): void {
    this.#reading.forEach((watched) => {
      watched.ssl.readStop();
      watched.stoppedAtMs = nowMs;
      this.#stopped.push(watched);
    });
    this.#reading.clear();
  }

  readonly #endTick = (): void => {
    const nowMs = this.#clock.monotonicMs();
    this.#sinceMs = undefined;
    for (const watched of this.#stopped.splice(0, resumedPerTick)) {
      const { socket } = watched;
      if (socket.ssl === null) continue;
      socket.ssl.readStart();
      watched.pausedMs = this.pausedMs(socket, nowMs);
      watched.stoppedAtMs = undefined;
      if (this.#watched.has(socket)) this.#reading.add(watched);
    }
    if (this.#stopped.length > 0) this.#beginTick(nowMs);
  };
}
