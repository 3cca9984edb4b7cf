import type { Clock, Timer } from "../../../platform/base/index.ts";
import { afterAbout } from "../../../platform/base/index.ts";
import type { Http2ClientConnection } from "../../../wire/http2/index.ts";
import { memberLimits } from "../limits.ts";

export interface LivenessDeps {
  readonly clock: Clock;
  /** How long a member may accept no data; 0: no timeout. */
  readonly writeTimeoutMs: number;
  /** How long a member may send nothing although a response is due; 0: `memberLimits.silenceMs`. */
  readonly readTimeoutMs: number;
}

type Connection = Pick<Http2ClientConnection, "receivedChunks" | "acceptedBytes">;

/** Detects a dead connection, which a network that drops packets silently would keep open for many minutes. */
export class LivenessCheck {
  readonly #connection: Connection;
  readonly #deps: LivenessDeps;
  readonly #onDead: (reason: string) => void;
  /** These times grow by one interval per check, so a pause of this process does not count against the member. */
  #received = { chunks: -1, forMs: 0 };
  #accepted: { readonly bytes: number | undefined; forMs: number } = { bytes: undefined, forMs: 0 };
  #timer: Timer | undefined;

  constructor(connection: Connection, deps: LivenessDeps, onDead: (reason: string) => void) {
    this.#connection = connection;
    this.#deps = deps;
    this.#onDead = onDead;
  }

  /** Whether nothing has arrived since `expectResponse`. */
  get isWaiting(): boolean {
    return this.#received.chunks === this.#connection.receivedChunks;
  }

  /** Call this with a request that a live member responds to at once. */
  expectResponse(): void {
    if (!this.isWaiting) this.#received = { chunks: this.#connection.receivedChunks, forMs: 0 };
    this.#timer ??= afterAbout(this.#deps.clock, memberLimits.pollMs, () => this.#check());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const { clock, readTimeoutMs, writeTimeoutMs } = this.#deps;
    const { pollMs, silenceMs } = memberLimits;
    const bytes = this.#connection.acceptedBytes;
    if (bytes !== undefined && bytes === this.#accepted.bytes) this.#accepted.forMs += pollMs;
    else this.#accepted = { bytes, forMs: 0 };
    this.#received.forMs += pollMs;
    this.#timer = undefined;
    if (this.isWaiting && this.#received.forMs >= Math.max(readTimeoutMs || silenceMs, 2 * pollMs)) {
      this.#onDead(`it has sent nothing for ${this.#received.forMs} ms`);
    } else if (writeTimeoutMs > 0 && this.#accepted.forMs > writeTimeoutMs) {
      this.#onDead(`it has accepted nothing for ${this.#accepted.forMs} ms`);
    } else if (this.isWaiting || bytes !== undefined) this.#timer = afterAbout(clock, pollMs, () => this.#check());
  }
}
