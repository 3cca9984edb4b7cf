import type { PullSource } from "../../http2/index.ts";

/** A source whose data arrives when the test supplies it. */
export class LateSource implements PullSource {
  readonly length: number;
  closes = 0;
  #next: Buffer | Error | undefined;
  #wake: () => void = () => undefined;

  constructor(length: number) {
    this.length = length;
  }

  /** The next pull returns the text, or throws the error. */
  supply(next: string | Error): void {
    this.#next = typeof next === "string" ? Buffer.from(next) : next;
    this.#wake();
  }

  pull(): Buffer | undefined {
    const next = this.#next;
    this.#next = undefined;
    if (next instanceof Error) throw next;
    return next;
  }

  onReady(wake: () => void): void {
    this.#wake = wake;
  }

  close(): void {
    this.closes++;
  }
}
