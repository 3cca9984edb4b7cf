// Tells the operator what a command is waiting for, without passing a reporter to every function that may wait.
import { AsyncLocalStorage } from "node:async_hooks";

/** Shorter waits are normal. Also the shortest pause between two lines. */
const noteIntervalMs = 3_000;

type PrintLine = (line: string) => void;

const printers = new AsyncLocalStorage<PrintLine>();

/** Waits inside `work` print their lines with `print`; elsewhere they are silent. */
export function withWaitNotes<T>(print: PrintLine, work: () => T): T {
  return printers.run(print, work);
}

/** Reports one wait: after a few seconds, and when its reason changes. The owner must call `end`. */
export class WaitNotes {
  /** Why it has not happened yet; empty if unknown. */
  reason = "";
  readonly #timer: NodeJS.Timeout;

  /** @param what - Completes "waiting for ...". */
  constructor(what: string) {
    const print = printers.getStore();
    let printed: string | undefined;
    this.#timer = setInterval(() => {
      // A count that changes, such as the lag of a member, is the same reason.
      const kind = this.reason.replace(/(?<=^| )\d+(?= )/g, "");
      if (kind !== printed) print?.(`waiting for ${what}${this.reason && `: ${this.reason}`}`);
      printed = kind;
    }, noteIntervalMs).unref();
  }

  end(): void {
    clearInterval(this.#timer);
  }
}
