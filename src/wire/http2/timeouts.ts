import { ConnectionError, ErrorCode } from "./error-code.ts";
import type { Http2Limits } from "./limits.ts";
import type { KeepaliveOptions } from "./ping-policy.ts";

/** What to do about a silent connection: nothing, send a ping, or close it. */
type Silence = "ok" | "ping" | "dead";

/** The timeouts of a connection. Time is counted in sweeps, so that no frame needs to read the clock. */
export class ConnectionTimeouts {
  readonly #limits: Http2Limits;
  readonly #keepalive: KeepaliveOptions;
  #hasReceived = true;
  #silentSweeps = 0;
  #unfinished: unknown;
  #unfinishedSweeps = 0;
  #stalledSweeps = 0;
  #stateSweeps = 0;
  #sentFrames = 0;

  constructor(limits: Http2Limits, keepalive: KeepaliveOptions) {
    this.#limits = limits;
    this.#keepalive = keepalive;
  }

  /** Call this when bytes arrive. */
  heard(): void {
    this.#hasReceived = true;
  }

  /** Call this when the connection enters another state. */
  enter(): void {
    this.#stateSweeps = 0;
  }

  /** Call this every `limits.sweepMs`. */
  sweep(): void {
    this.#stateSweeps++;
  }

  /** The peer has taken too long to end the current state. */
  get hasLingered(): boolean {
    return this.#isOver(this.#stateSweeps, this.#limits.lingerSeconds);
  }

  /**
   * Call this once per sweep. `unfinished` identifies the partly received frame or header block. A slow link nearly
   * always has one, so only the time spent on the same one counts.
   * @throws {ConnectionError} if that frame or block, or the peer's SETTINGS, take too long to arrive
   */
  checkInput({ hasSettings, unfinished }: { readonly hasSettings: boolean; readonly unfinished: unknown }): Silence {
    if (!hasSettings && this.#isOver(this.#stateSweeps, this.#limits.prefaceSeconds)) {
      throw new ConnectionError(ErrorCode.settingsTimeout, "timed out waiting for SETTINGS");
    }
    if (unfinished !== this.#unfinished) this.#unfinishedSweeps = 0;
    this.#unfinished = unfinished;
    if (unfinished !== undefined) this.#unfinishedSweeps++;
    if (this.#isOver(this.#unfinishedSweeps, this.#limits.partialFrameSeconds)) {
      throw new ConnectionError(ErrorCode.protocolError, "timed out reading a frame");
    }
    return this.#checkSilence();
  }

  #checkSilence(): Silence {
    const { intervalMs, timeoutMs } = this.#keepalive;
    this.#silentSweeps = this.#hasReceived ? 0 : this.#silentSweeps + 1;
    this.#hasReceived = false;
    if (intervalMs <= 0) return "ok";
    const silentMs = this.#silentSweeps * this.#limits.sweepMs;
    if (timeoutMs > 0 && silentMs >= intervalMs + timeoutMs) return "dead";
    const isPingDue = silentMs >= intervalMs && silentMs - this.#limits.sweepMs < intervalMs;
    return isPingDue ? "ping" : "ok";
  }

  /**
   * Call this once per sweep, with the total number of frames sent on the connection.
   * @throws {ConnectionError} if the socket has accepted nothing for too long. The code is NO_ERROR, after which
   * clients reconnect, because the client's machine may only have been suspended.
   */
  checkOutput({ hasBacklog, sentFrames }: { readonly hasBacklog: boolean; readonly sentFrames: number }): void {
    const isStuck = hasBacklog && sentFrames === this.#sentFrames;
    this.#sentFrames = sentFrames;
    this.#stalledSweeps = isStuck ? this.#stalledSweeps + 1 : 0;
    if (!this.isStalled(this.#stalledSweeps)) return;
    throw new ConnectionError(ErrorCode.noError, "timed out writing output");
  }

  /** Whether output that was not accepted for this many sweeps has timed out. */
  isStalled(sweeps: number): boolean {
    return this.#isOver(sweeps, this.#limits.sendStallSeconds);
  }

  #isOver(sweeps: number, seconds: number): boolean {
    return sweeps * this.#limits.sweepMs >= seconds * 1000;
  }
}
