// Sends structured entries to systemd's journal as datagrams. A slow journal does not block the process: entries are
// queued here, and those beyond a limit are dropped and counted.
import { fstatSync } from "node:fs";
import { journalEntry, type LogEntry, type MemberContext } from "./journal-entry.ts";
import { type DroppedLine, droppedMessage, type LogSink, pendingCharsMax } from "./log-sink.ts";
import type { DatagramSender } from "./unix-datagrams.ts";

export const journalDatagramPath = "/run/systemd/journal/socket";
/** Pause before a journal that accepted nothing is tried again, in milliseconds. */
const retryMs = 10;
/** Limits the attempts of `flushNow`, so that an exiting process waits at most half a second. */
const lastTriesMax = 50;
/** Limits the attempts of `flush`, so that it waits about two seconds at most. */
const flushTriesMax = 200;

interface JournalSinkOptions {
  /** The name of the output, as written in --log-outputs. */
  readonly name: string;
  readonly sender: DatagramSender;
  readonly droppedLine: DroppedLine;
  /** --readable-journal */
  readonly isReadable?: boolean | undefined;
  /** The member of this process, once there is one. */
  context(): MemberContext | undefined;
}

/** Whether this descriptor is connected to the journal, according to $JOURNAL_STREAM (systemd.exec(5)). */
export function isJournal(fd: number, journalStream: string | undefined): boolean {
  if (journalStream === undefined || journalStream === "") return false;
  const { dev, ino } = fstatSync(fd);
  return journalStream === `${dev}:${ino}`;
}

export class JournalSink implements LogSink {
  readonly name: string;
  readonly #options: JournalSinkOptions;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  /** The number of lines dropped since the last report. `#lostLines` is the total. */
  #dropped = 0;
  #lostLines = 0;
  #retry: NodeJS.Timeout | undefined;

  constructor(options: JournalSinkOptions) {
    this.name = options.name;
    this.#options = options;
  }

  get lostLines(): number {
    return this.#lostLines;
  }

  write(line: string, entry: LogEntry): void {
    const bytes = journalEntry(line, entry, this.#options.context(), this.#options);
    if (this.#pending.length === 0 && this.#options.sender.send(bytes)) return;
    if (this.#pendingBytes + bytes.length > pendingCharsMax) {
      this.#dropped += 1;
      this.#lostLines += 1;
      return;
    }
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    this.#retry ??= setTimeout(() => this.#tryAgain(), retryMs).unref();
  }

  async flush(): Promise<void> {
    for (let tries = 0; !this.#sendPending() && tries < flushTriesMax; tries++) {
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }

  flushNow(): void {
    for (let tries = 0; !this.#sendPending() && tries < lastTriesMax; tries++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs);
    }
  }

  async close(): Promise<void> {
    await this.flush();
    clearTimeout(this.#retry);
    this.#retry = undefined;
  }

  #tryAgain(): void {
    this.#retry = this.#sendPending() ? undefined : setTimeout(() => this.#tryAgain(), retryMs).unref();
  }

  /** Sends as many queued entries as the journal accepts. Returns true if the queue is empty afterwards. */
  #sendPending(): boolean {
    const { droppedLine, sender } = this.#options;
    let sent = 0;
    while (sent < this.#pending.length && sender.send(this.#pending[sent]!)) sent += 1;
    for (const { length } of this.#pending.splice(0, sent)) this.#pendingBytes -= length;
    if (this.#pending.length > 0) return false;
    if (this.#dropped > 0) {
      const count = this.#dropped;
      this.#dropped = 0;
      this.write(droppedLine(this.name, count), {
        level: "warn",
        caller: "platform/host/log-journal.ts",
        msg: droppedMessage,
        fields: undefined,
      });
    }
    return this.#pending.length === 0;
  }
}
