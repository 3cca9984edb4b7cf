import type { CliOutput } from "./io.ts";

/** Minimum time between two updates. */
const redrawMs = 200;
const tickMs = 1_000;

/** One line on a terminal that is redrawn to show the progress of long work. Without a terminal nothing is printed. */
export class ProgressLine {
  readonly #output: CliOutput;
  readonly #nowMs: () => number;
  #drawnAtMs = Number.NEGATIVE_INFINITY;
  #isDrawn = false;

  constructor({ stderr, nowMs }: { readonly stderr: CliOutput; nowMs(): number }) {
    this.#output = stderr;
    this.#nowMs = nowMs;
  }

  /** Draws the text if an update is due. */
  show(text: () => string): void {
    const now = this.#nowMs();
    if (now - this.#drawnAtMs < redrawMs) return;
    this.#drawnAtMs = now;
    if (!this.#output.isTerminal) return;
    this.#isDrawn = true;
    this.#output.showStatus?.(text().slice(0, this.#output.columns - 1));
  }

  /**
   * Draws the text and the elapsed time once a second, until the work ends. Short work shows nothing. The work must not
   * prompt, or run a program that uses the terminal.
   */
  async during<T>(text: () => string, work: Promise<T>): Promise<T> {
    const begunMs = this.#nowMs();
    const draw = (): void => this.show(() => `${text()}, ${Math.round((this.#nowMs() - begunMs) / 1_000)} s`);
    const timer = setInterval(() => {
      try {
        draw();
      } catch {
        // A terminal that has gone must not abort the work.
        this.#isDrawn = false;
      }
    }, tickMs).unref();
    try {
      return await work;
    } finally {
      clearInterval(timer);
      this.clear();
    }
  }

  /** Removes the line. */
  clear(): void {
    if (this.#isDrawn) this.#output.showStatus?.("");
    this.#isDrawn = false;
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}
