// Tells the operator what a command is waiting for, without passing a reporter to every function that may wait.
import { AsyncLocalStorage } from "node:async_hooks";

/** A wait is reported only after this time, which is also the shortest interval between two lines. */
const noteIntervalMs = 3_000;

type PrintLine = (line: string) => void;

const printers = new AsyncLocalStorage<PrintLine>();

/** Waits inside `work` print their lines with `print`; elsewhere they are silent. */
export function withWaitNotes<T>(print: PrintLine, work: () => T): T {
  return printers.run(print, work);
}

/** Reports one wait: after a few seconds, and when its reason changes. The owner must call `end`. */
export class WaitNotes {
  /** Why the awaited event has not happened yet, or empty if that is unknown. */
  reason = "";
  readonly #timer: NodeJS.Timeout;

  /** @param what - Completes "waiting for ...". */
  constructor(what: string) {
    const print = printers.getStore();
    let printed: string | undefined;
    this.#timer = setInterval(() => {
      // Numbers are ignored in the comparison, so that a changing count, such as a member's lag, prints no new line.
      const kind = this.reason.replace(/(?<=^| )\d+(?= )/g, "");
      if (kind !== printed) print?.(`waiting for ${what}${this.reason && `: ${this.reason}`}`);
      printed = kind;
    }, noteIntervalMs).unref();
  }

  end(): void {
    clearInterval(this.#timer);
  }
}
