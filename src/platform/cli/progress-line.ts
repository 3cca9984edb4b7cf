import type { CliOutput } from "./io.ts";

/** Minimum time between two updates. */
const redrawMs = 200;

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
    if (now - this.#drawnAtMs < redrawMs || !this.#output.isTerminal) return;
    this.#drawnAtMs = now;
    this.#isDrawn = true;
    this.#output.eraseLine?.();
    this.#output.write(text().slice(0, this.#output.columns - 1));
  }

  /** Removes the line. */
  clear(): void {
    if (this.#isDrawn) this.#output.eraseLine?.();
    this.#isDrawn = false;
  }
}
