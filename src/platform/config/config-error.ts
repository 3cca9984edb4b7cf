import { redactCredentials } from "../base/index.ts";
import { findLeftoverSyntax } from "./leftovers.ts";
import { describeSource, type Source } from "./source.ts";

/** Maximum length of a given value in a message, in characters. */
const quotedCharsMax = 200;

/** Like etcd: 2 if the command line cannot be parsed, 1 for every other error in the settings. */
export type ConfigExitCode = 1 | 2;

export interface ConfigErrorDetails {
  /** The flag name without dashes, whatever the source: `heartbeat-interval`. */
  readonly setting: string;
  /** The value as the operator wrote it. The caller must mask it if it is a secret. */
  readonly given: string;
  readonly source: Source;
  /** What is wrong, without the value's source; etcd's message if it has one. */
  readonly reason: string;
  /** What would be accepted. */
  readonly allowed: string;
  readonly exitCode: ConfigExitCode;
  /** A further hint, such as what is odd about the value; by default it is derived from `given`. */
  readonly hint?: string | undefined;
}

/**
 * Aborts startup. Its message is one line that names the setting, its value, where that came from and what is allowed.
 */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly setting: string;
  readonly given: string;
  readonly source: Source;
  readonly reason: string;
  readonly allowed: string;
  readonly exitCode: ConfigExitCode;
  readonly hint: string | undefined;

  constructor(given: ConfigErrorDetails) {
    const facts = { ...given, given: redactCredentials(given.given), reason: redactCredentials(given.reason) };
    const hint = facts.hint ?? findLeftoverSyntax(facts.given);
    super(formatMessage({ ...facts, hint }));
    this.hint = hint;
    this.setting = facts.setting;
    this.given = facts.given;
    this.source = facts.source;
    this.reason = facts.reason;
    this.allowed = facts.allowed;
    this.exitCode = facts.exitCode;
  }
}

function formatMessage(facts: ConfigErrorDetails): string {
  const where = `value ${quote(facts.given)} from ${describeSource(facts.source)}`;
  const hint = facts.hint === undefined ? "" : `; ${facts.hint}`;
  return oneLine(`Cannot start: ${facts.reason}: ${where}, allowed: ${facts.allowed}${hint}`);
}

/** The value in double quotes, truncated if very long. */
export function quote(value: string): string {
  const shown = value.length > quotedCharsMax ? `${value.slice(0, quotedCharsMax)}…` : value;
  return JSON.stringify(shown);
}

/** Escapes control characters and line separators, so that text from outside cannot forge a second log line. */
function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\u2028\u2029]/gu, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
