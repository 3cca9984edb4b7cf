import { existsSync } from "node:fs";
import type { Clock, LogFields, Logger, LogLevel, LogRotation } from "../base/index.ts";
import type { LogEntry, MemberContext } from "./journal-entry.ts";
import { FileSink } from "./log-file.ts";
import { isJournal, JournalSink, journalDatagramPath } from "./log-journal.ts";
import { JournalStreamSink, journalStreamPath } from "./log-journal-stream.ts";
import { encodeLogLine, type LineLevel, type LogFormat } from "./log-line.ts";
import { LogSampling } from "./log-sampling.ts";
import { DescriptorSink, droppedMessage, type LogSink } from "./log-sink.ts";
import { WallTimestamps } from "./log-timestamp.ts";
import { openDatagrams } from "./unix-datagrams.ts";

/** --log-level: the lowest level that is written. */
const logThresholds = ["debug", "info", "warn", "error", "dpanic", "panic", "fatal"] as const;
type LogThreshold = (typeof logThresholds)[number];

/** A `Logger` with two more levels, which the entry point uses for the last messages before the process exits. */
interface ProcessLogger extends Logger {
  /** A bug in the appliance. Logging it does not exit the process; the caller does. */
  panic(msg: string, fields?: LogFields): void;
  /** The process cannot continue. Logging it does not exit the process; the caller does. */
  fatal(msg: string, fields?: LogFields): void;
}

export interface LogOptions {
  readonly clock: Clock;
  /** Default "info". */
  readonly level?: LogThreshold;
  /** --log-outputs: "default" (standard error), "stderr", "stdout", "systemd/journal" or file paths. */
  readonly outputs?: readonly string[];
  /** Default "json". */
  readonly format?: LogFormat;
  readonly readableJournal?: boolean;
  /** Rotation applies only to outputs that are regular files. */
  readonly rotation?: LogRotation;
  /** $JOURNAL_STREAM: which descriptor systemd has connected to its journal. */
  readonly journalStream?: string | undefined;
  /** Where journald listens for streams and for datagrams; only tests pass these. */
  readonly journalStreamPath?: string;
  readonly journalDatagramPath?: string;
}

/** Standard error and output: file descriptors 2 and 1, which must not be closed. */
const standardDescriptors: Readonly<Record<string, number>> = {
  default: 2,
  stderr: 2,
  stdout: 1,
  // These paths are mapped to descriptors because they cannot be opened if they are sockets, as under systemd.
  "/dev/stderr": 2,
  "/dev/stdout": 1,
};

/** All log output of the process. The entry point creates one and passes its loggers in everywhere. */
export class Log {
  readonly #clock: WallTimestamps;
  readonly #sampling: LogSampling;
  readonly #format: LogFormat;
  readonly #options: LogOptions;
  readonly #sinks: LogSink[] = [];
  /** Outputs for lines that are not part of the log. */
  readonly #others: LogSink[] = [];
  #threshold: number;
  #member: () => MemberContext | undefined = () => undefined;

  /** @throws {Error} If an output cannot be opened or outputs conflict: one line that names the setting. */
  constructor(options: LogOptions) {
    this.#clock = new WallTimestamps(options.clock);
    this.#sampling = new LogSampling(options.clock);
    this.#options = options;
    this.#format = options.format ?? "json";
    this.#threshold = logThresholds.indexOf(options.level ?? "info");
    const outputs = [...new Set(options.outputs ?? ["default"])];
    checkOutputs(outputs);
    for (const output of outputs) this.#sinks.push(this.#open(output, "--log-outputs"));
  }

  /**
   * Opens an output for lines that are not part of this log, without sampling or levels. If the log writes to the same
   * output, the sink is shared, so that partial lines cannot interleave. The sink is closed with the log.
   * @param setting - the setting that names the output, for error messages
   * @throws {Error} if the output cannot be opened
   */
  openOutput(output: string, setting: string): LogSink {
    const isSame = ({ name }: LogSink): boolean =>
      (standardDescriptors[name] ?? name) === (standardDescriptors[output] ?? output);
    const own = this.#sinks.find(isSame);
    if (own !== undefined) return own;
    const opened = this.#open(output, setting);
    this.#others.push(opened);
    return opened;
  }

  /** Creates a logger whose lines name `caller`, as in `directory/file.ts`. Create one per file, not per request. */
  logger(caller: string): ProcessLogger {
    const write = (level: LineLevel) => (msg: string, fields?: LogFields) =>
      this.#write(level, { caller, msg, fields });
    return {
      debug: write("debug"),
      info: write("info"),
      warn: write("warn"),
      error: write("error"),
      panic: write("panic"),
      fatal: write("fatal"),
    };
  }

  /** Takes effect at once, for all loggers: --log-level can be changed while the process runs. */
  setLevel(level: LogThreshold): void {
    this.#threshold = logThresholds.indexOf(level);
  }

  /** Adds the state returned by `member` to the journal's entries from now on. */
  describeMember(member: () => MemberContext): void {
    this.#member = member;
  }

  enabled(level: LogLevel): boolean {
    return logThresholds.indexOf(level) >= this.#threshold;
  }

  /** Resolves when all lines so far are written, at the latest after two seconds. */
  async flush(): Promise<void> {
    await Promise.all([...this.#sinks, ...this.#others].map((sink) => sink.flush()));
  }

  /** Writes the pending lines synchronously, for a process that exits in this iteration of the event loop. */
  flushNow(): void {
    for (const sink of [...this.#sinks, ...this.#others]) sink.flushNow();
  }

  async close(): Promise<void> {
    const all = [...this.#sinks.splice(0), ...this.#others.splice(0)];
    await Promise.all(all.map((sink) => sink.close()));
  }

  #open(output: string, setting: string): LogSink {
    const options = this.#options;
    const droppedLine = (name: string, count: number): string =>
      this.#encode({
        level: "warn",
        caller: "platform/host/log.ts",
        msg: droppedMessage,
        fields: { output: name, count },
      });
    const standard = standardDescriptors[output];
    const isToJournal = output === "systemd/journal";
    if (standard === undefined && !isToJournal) {
      return new FileSink(output, options.rotation, { droppedLine, setting });
    }
    const hasPriorities = standard !== undefined && isJournal(standard, options.journalStream);
    if (isToJournal || hasPriorities) {
      const path = options.journalDatagramPath ?? journalDatagramPath;
      const sender = existsSync(path) ? openDatagrams(path) : undefined;
      const context = () => this.#member();
      if (sender !== undefined)
        return new JournalSink({ name: output, sender, droppedLine, context, isReadable: options.readableJournal });
    }
    if (standard === undefined) {
      return new JournalStreamSink(options.journalStreamPath ?? journalStreamPath, { droppedLine, setting });
    }
    return new DescriptorSink(output, standard, { droppedLine, hasPriorities });
  }

  #encode(entry: LogEntry): string {
    return encodeLogLine({ ...entry, timestamp: this.#clock.now() }, this.#format);
  }

  #write(level: LineLevel, line: LineParts): void {
    if (logThresholds.indexOf(level) < this.#threshold) return;
    const isFatal = level === "fatal" || level === "panic";
    if (!isFatal && !this.#sampling.admits(`${level} ${line.msg}`)) return;
    const entry = { ...line, level };
    const text = this.#encode(entry);
    for (const sink of this.#sinks) sink.write(text, entry);
  }
}

type LineParts = Omit<LogEntry, "level">;

export function hasJournal(): boolean {
  return existsSync(journalDatagramPath) || existsSync(journalStreamPath);
}

export function isLogFile(output: string): boolean {
  return standardDescriptors[output] === undefined && output !== "systemd/journal";
}

function checkOutputs(outputs: readonly string[]): void {
  if (outputs.includes("default") && outputs.length > 1) {
    throw new Error('multi logoutput for "default" is not supported yet (--log-outputs)');
  }
  if (outputs.length === 0 || outputs.includes("")) {
    throw new Error(
      "Cannot log to an empty output (--log-outputs); expected default, stderr, stdout, systemd/journal or a file path",
    );
  }
}
