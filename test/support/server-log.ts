/** At least this much of the end of a log is kept. */
const charactersMax = 4_000_000;
/** The end that failure messages quote. */
const tailCharactersMax = 4_000;

/** The standard error of a server, over all of its processes. */
export class ServerLog {
  readonly #listeners = new Set<() => void>();
  #text = "";
  #dropped = 0;

  get text(): string {
    return this.#text;
  }

  get tail(): string {
    return this.#text.slice(-tailCharactersMax);
  }

  /** Its current end, from which `shows` may start. */
  get end(): number {
    return this.#dropped + this.#text.length;
  }

  /** With nothing, when a process has exited. */
  add(text: string): void {
    this.#text += text;
    if (this.#text.length > 2 * charactersMax) {
      this.#text = this.#text.slice(charactersMax);
      this.#dropped += charactersMax;
    }
    for (const listener of [...this.#listeners]) listener();
  }

  /**
   * Resolves when the log, from `from` on, matches the pattern. Resolves with false once `isOver` holds without it, or
   * at the timeout.
   */
  shows(pattern: RegExp, { from = this.end, ...waiting }: Waiting = {}): Promise<boolean> {
    return this.until(() => pattern.test(this.#text.slice(Math.max(0, from - this.#dropped))), waiting);
  }

  /** Like `shows`, for any condition that changes with the log. */
  async until(
    holds: () => boolean,
    { withinMs = 30_000, isOver = () => false }: Omit<Waiting, "from">,
  ): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const look = (): void => {
      if (holds()) resolve(true);
      else if (isOver()) resolve(false);
    };
    const timer = setTimeout(() => resolve(false), withinMs);
    this.#listeners.add(look);
    look();
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#listeners.delete(look);
    }
  }
}

interface Waiting {
  readonly from?: number;
  readonly withinMs?: number;
  /** Checked after each line, and when the process exits. */
  readonly isOver?: () => boolean;
}
