/** The process as seen by a command. Tests pass one of their own. */
export interface CliIo {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: CliInput;
  readonly stdout: CliOutput;
  readonly stderr: CliOutput;
  /** Monotonic milliseconds, with fractions. */
  nowMs(): number;
  /** Returns the wall-clock time. */
  date(): Date;
  /**
   * Resolves on SIGINT or SIGTERM, with the signal's name. After the first call, signals no longer terminate the
   * process by themselves.
   */
  interrupted(): Promise<NodeJS.Signals>;
}

export interface CliInput {
  readonly isTerminal: boolean;
  /**
   * Reads until EOF.
   * @throws {CliError} if the input exceeds the maximum request size
   */
  readAll(): Promise<Buffer>;
  /**
   * One line without its terminator, or undefined at the end of the input. Text after the last "\n" is not a line.
   */
  readLine(): Promise<string | undefined>;
  /** One line, which a terminal does not echo; empty at the end of the input. */
  readSecret(prompt: string): Promise<string>;
}

export interface CliOutput {
  readonly isTerminal: boolean;
  /** Characters in a line; 80 without a terminal. */
  readonly columns: number;
  /** A terminal gets control characters as escapes: see `escapeForTerminal`. */
  write(bytes: Buffer | string): void;
  /** Replaces the temporary last line of a terminal. An empty text removes it, and so does any other output. */
  showStatus?(text: string): void;
}
