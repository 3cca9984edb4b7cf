import type { Clock, MonotonicMs } from "../base/index.ts";
import { handshakesMsPerTurn, resumedPerTurn } from "./limits.ts";

/** What Node's TLS sockets have below them, besides what is documented. */
interface Handshake {
  /** Called before the client's first message is worked on. */
  onhandshakestart(nowMs: number): void;
  readStart(): void;
  /** What the client sends waits in the kernel then. Does nothing once the socket is closed. */
  readStop(): void;
}

export interface HandshakeSocket {
  /** null once it is closed */
  readonly ssl: Handshake | null;
}

/**
 * Many clients may speak at the same moment, and the event loop would work on all their handshakes in one turn. After some milliseconds,
 * those that are left wait for later turns.
 */
export class HandshakeTurns {
  readonly #clock: Clock;
  #sinceMs: MonotonicMs | undefined;
  /** Unfinished handshakes, by their sockets. Thousands may have to be stopped in one turn, so their handles are at hand. */
  readonly #reading = new Map<HandshakeSocket, Handshake>();
  /** Oldest first. */
  readonly #stopped: HandshakeSocket[] = [];
  /** They may have been stopped in the turn in which they finished, and are not stopped again. */
  readonly #finished = new WeakSet<HandshakeSocket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** To be called with each new socket. */
  watch(socket: HandshakeSocket): void {
    const { ssl } = socket;
    if (ssl === null) return;
    this.#reading.set(socket, ssl);
    const { onhandshakestart } = ssl;
    ssl.onhandshakestart = (nowMs) => {
      this.heard();
      onhandshakestart.call(ssl, nowMs);
    };
  }

  /** To be called when a handshake has succeeded or failed. */
  forget(socket: HandshakeSocket): void {
    if (!this.#reading.delete(socket)) this.#finished.add(socket);
  }

  /** To be called for each message of a client. */
  heard(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#sinceMs === undefined) this.#beginTurn(nowMs);
    else if (nowMs - this.#sinceMs >= handshakesMsPerTurn) this.#stopAll();
  }

  #beginTurn(nowMs: MonotonicMs): void {
    this.#sinceMs = nowMs;
    this.#clock.soon(this.#endTurn);
  }

  #stopAll(): void {
    this.#reading.forEach((ssl, socket) => {
      ssl.readStop();
      this.#stopped.push(socket);
    });
    this.#reading.clear();
  }

  readonly #endTurn = (): void => {
    this.#sinceMs = undefined;
    for (const socket of this.#stopped.splice(0, resumedPerTurn)) {
      const { ssl } = socket;
      if (ssl === null) continue;
      ssl.readStart();
      if (!this.#finished.has(socket)) this.#reading.set(socket, ssl);
    }
    if (this.#stopped.length > 0) this.#beginTurn(this.#clock.monotonicMs());
  };
}
