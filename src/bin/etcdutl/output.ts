import { InvariantError } from "../../platform/base/index.ts";
import {
  asciiTable,
  CliError,
  type CliInvocation,
  exitCodes,
  type Format,
  TextOutput,
  unsupported,
} from "../../platform/cli/index.ts";

/** One output row, in the formats of `--write-out`. */
interface Row {
  /** Column titles and cells, for human-readable output. */
  readonly cells: readonly (readonly [title: string, cell: string])[];
  /** Names and values, for the `fields` format. */
  readonly fields: readonly (readonly [name: string, value: number | bigint | string])[];
  /** For the `json` format; no number needs more than 53 bits. */
  readonly json: Readonly<Record<string, number | string>>;
}

/** @throws {CliError} for protobuf, which has no message type for this output */
export function printRow({ io }: CliInvocation, format: Format, row: Row): void {
  const text = new TextOutput(io.stdout);
  switch (format) {
    case "simple":
      text.line(row.cells.map(([, cell]) => cell).join(", "));
      break;
    case "table":
      text.raw(
        asciiTable(
          row.cells.map(([title]) => title),
          [row.cells.map(([, cell]) => cell)],
        ),
      );
      break;
    case "fields":
      for (const [name, value] of row.fields) text.line(`"${name}" : ${value}`);
      break;
    case "json":
      text.line(JSON.stringify(row.json));
      break;
    case "protobuf":
      throw unsupported(format);
  }
  text.flush();
}

/**
 * Reports an error in one line, with exit code 1. Programming errors are rethrown.
 * @throws {CliError}
 */
export function asCliError(error: unknown): never {
  if (!(error instanceof Error) || error instanceof CliError) throw error;
  if (error instanceof InvariantError || error instanceof TypeError) throw error;
  throw new CliError(exitCodes.error, formatErrorChain(error), { cause: error });
}

function formatErrorChain(error: Error): string {
  const { cause } = error;
  const line = toGoErrorText(error.message.replaceAll("\n", " "));
  return cause instanceof Error ? `${line}: ${formatErrorChain(cause)}` : line;
}

/**
 * Node's `ENOENT: no such file or directory, open 'x'` becomes `open x: no such file or directory`, as in upstream
 * tools.
 */
function toGoErrorText(line: string): string {
  return line.replace(/^E[A-Z0-9]+: (.+), (\w+) '(.*)'$/, "$2 $3: $1");
}
