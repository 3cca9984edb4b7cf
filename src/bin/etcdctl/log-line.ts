import type { CliIo } from "../../platform/cli/index.ts";
import { isJournal, priorities } from "../../platform/host/index.ts";

/** Fields that upstream etcdctl's logger adds to level, time and message. */
type LogFields = Readonly<Record<string, string | number>>;

/** Writes a message in the format of upstream etcdctl's log to standard error. */
export function logInfo(io: CliIo, message: string, fields?: LogFields): void {
  logLine(io, { level: "info", message, fields });
}

/** Like `logInfo`, at the level "warn". */
export function logWarning(io: CliIo, message: string, fields?: LogFields): void {
  logLine(io, { level: "warn", message, fields });
}

interface LogLine {
  readonly level: "info" | "warn";
  readonly message: string;
  readonly fields: LogFields | undefined;
}

function logLine({ stderr, date }: CliIo, { level, message, fields = {} }: LogLine): void {
  const { logger, ...others } = fields;
  const line = {
    level,
    ts: date().toISOString(),
    ...(logger === undefined ? {} : { logger }),
    msg: message,
    ...others,
  };
  stderr.write(`${JSON.stringify(line)}\n`);
}

// Messages of a service are read with `journalctl -p`, which treats all lines the same unless they begin with a
// priority (sd-daemon(3)).

/** Writes one line to standard error, with its priority if that is the journal. */
export function writeServiceLine({ env, stderr }: CliIo, level: "warn" | "error", line: string): void {
  stderr.write(`${isToJournal(env) ? `<${priorities[level]}>` : ""}${line}\n`);
}

/** Whether standard error is the journal. */
export function isToJournal(env: CliIo["env"]): boolean {
  return isJournal(2, env.JOURNAL_STREAM);
}
