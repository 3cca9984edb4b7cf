/**
 * The syntax of one kind of value: from text to a typed value, and back. Flags, environment and files all use the same
 * `parse`, so a value means the same everywhere.
 */
export interface Kind<T> {
  /** The name of the kind in the help and the docs, such as "duration" or "URL list". */
  readonly name: string;
  /** Describes the valid values. Error messages print it after "allowed: ". */
  readonly allowed: string;
  /** On the command line the value may be omitted, and is then "true". */
  readonly isSwitch?: true;
  /** The unit that a bare integer has in YAML. Other sources must state the unit. */
  readonly yamlNumberUnit?: "ns";
  /** @throws {ValueError} If the text is not such a value. */
  parse(text: string): T;
  /** Returns a canonical text that parses to the same value. */
  format(value: T): string;
}

/**
 * Thrown for text that a `Kind` cannot parse. A caller that knows the setting and source turns it into a ConfigError.
 */
export class ValueError extends Error {
  override readonly name = "ValueError";
  /** Whether upstream etcd finds this error while it parses flags (exit code 2) or afterwards (exit code 1). */
  readonly found: "while-parsing" | "afterwards";

  constructor(reason: string, found: "while-parsing" | "afterwards" = "while-parsing") {
    super(reason);
    this.found = found;
  }
}
