/** Receives the progress of an operation, one line per call, without a newline. */
export interface Reporter {
  info(line: string): void;
  warn(line: string): void;
}
