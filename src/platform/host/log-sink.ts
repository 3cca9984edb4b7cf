import { write, writeSync } from "node:fs";
import { type LogEntry, priorities } from "./journal-entry.ts";

/** The limit on characters that are queued for a slow output. Further lines are dropped and counted. */
export const pendingCharsMax = 1_048_576;
/** How long `flush` waits for an output that does not accept its lines, in milliseconds. */
const flushMsMax = 2_000;
/** Pause before a full pipe or socket is tried again, in milliseconds. */
const fullPipeRetryMs = 10;
/** Attempts of `flushNow` on a full pipe: a dying process waits at most half a second for a stalled reader. */
const fullPipeRetriesMax = 50;

/** An output for lines. Nothing here blocks the event loop for a disk or a pipe, except `flushNow`. */
export interface LogSink {
  /** The name of the output, as written in --log-outputs. */
  readonly name: string;
  /** Number of lines dropped since the start. */
  readonly lostLines: number;
  /** `line` ends without a newline. */
  write(line: string, entry: LogEntry): void;
  /** Resolves when all lines so far have been passed to the system, or after two seconds. */
  flush(): Promise<void>;
  /** Writes what is pending synchronously: for a process that exits in this tick. */
  flushNow(): void;
  close(): Promise<void>;
}

/** Message about lines that an output did not accept. */
export const droppedMessage = "dropped log lines of a slow or failing output";

/** Creates the line that reports how many were dropped. */
export type DroppedLine = (output: string, count: number) => string;

export interface OutputOptions {
  readonly droppedLine: DroppedLine;
  /** The setting that names the output, such as `--log-outputs`, for use in error messages. */
  readonly setting: string;
}

interface DescriptorOptions {
  readonly droppedLine: DroppedLine;
  /** Lines begin with their priority as the journal reads it, `<4>` (sd-daemon(3)). Default false. */
  readonly hasPriorities?: boolean;
}

/**
 * Writes lines to a file descriptor: one asynchronous write at a time, with all lines that arrived during the one
 * before. A pipe whose reader has stalled blocks one thread of Node's pool, never the event loop.
 */
export class DescriptorSink implements LogSink {
  readonly name: string;
  protected fd: number;
  readonly #droppedLine: DroppedLine;
  readonly #hasPriorities: boolean;
  #pending: string[] = [];
  #pendingChars = 0;
  /** The number of lines dropped since the last report. `#lostLines` is the total. */
  #dropped = 0;
  #lostLines = 0;
  #state: "idle" | "scheduled" | "writing" = "idle";
  #idleWaiters: (() => void)[] = [];

  constructor(name: string, fd: number, { droppedLine, hasPriorities = false }: DescriptorOptions) {
    this.name = name;
    this.fd = fd;
    this.#droppedLine = droppedLine;
    this.#hasPriorities = hasPriorities;
  }

  get lostLines(): number {
    return this.#lostLines;
  }

  #lose(lines: number): void {
    this.#dropped += lines;
    this.#lostLines += lines;
  }

  write(text: string, { level }: LogEntry): void {
    const line = this.#hasPriorities ? `<${priorities[level]}>${text}` : text;
    if (this.#pendingChars + line.length > pendingCharsMax) {
      this.#lose(1);
      return;
    }
    this.#pending.push(line);
    this.#pendingChars += line.length + 1;
    if (this.#state === "idle") {
      this.#state = "scheduled";
      setImmediate(() => this.#writePending());
    }
  }

  flush(): Promise<void> {
    if (this.#state === "idle") return Promise.resolve();
    return new Promise((resolve) => {
      const timeout = setTimeout(resolve, flushMsMax);
      this.#idleWaiters.push(() => {
        clearTimeout(timeout);
        resolve();
      });
    });
  }

  flushNow(): void {
    let rest = this.#takePending();
    for (let tries = 0; rest.length > 0 && tries < fullPipeRetriesMax;) {
      try {
        rest = rest.subarray(writeSync(this.fd, rest));
      } catch (error) {
        if (!isFullPipe(error)) return;
        tries += 1;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, fullPipeRetryMs);
      }
    }
  }

  async close(): Promise<void> {
    await this.flush();
  }

  /** Called between two writes; `nextBytes` are about to be written. */
  protected beforeWrite(_nextBytes: number): void {}

  #takePending(): Buffer {
    if (this.#dropped > 0) {
      const notice = this.#droppedLine(this.name, this.#dropped);
      this.#pending.push(this.#hasPriorities ? `<${priorities.warn}>${notice}` : notice);
      this.#dropped = 0;
    }
    if (this.#pending.length === 0) return Buffer.alloc(0);
    const bytes = Buffer.from(`${this.#pending.join("\n")}\n`);
    this.#pending = [];
    this.#pendingChars = 0;
    return bytes;
  }

  #writePending(): void {
    const lines = this.#pending.length;
    const bytes = this.#takePending();
    if (bytes.length === 0) {
      this.#becomeIdle();
      return;
    }
    this.#state = "writing";
    this.beforeWrite(bytes.length);
    this.#writeBytes(bytes, lines);
  }

  #writeBytes(bytes: Buffer, lines: number): void {
    write(this.fd, bytes, 0, bytes.length, null, (error, written) => {
      if (error !== null && isFullPipe(error)) {
        setTimeout(() => this.#writeBytes(bytes, lines), fullPipeRetryMs);
        return;
      }
      // A full disk or a closed pipe: the lines are lost, and the next line that can be written reports it.
      if (error !== null) this.#lose(lines);
      else if (written < bytes.length) {
        this.#writeBytes(bytes.subarray(written), lines);
        return;
      }
      if (this.#pending.length > 0) this.#writePending();
      else this.#becomeIdle();
    });
  }

  #becomeIdle(): void {
    this.#state = "idle";
    const waiters = this.#idleWaiters;
    this.#idleWaiters = [];
    for (const waiter of waiters) waiter();
  }
}

function isFullPipe(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EAGAIN";
}
