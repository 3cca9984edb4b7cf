import { errorMessage, redactCredentials } from "../base/index.ts";
import { CliError, exitCodes, QuietExit } from "./cli-error.ts";
import { type Command, flagsOf, type Program } from "./command.ts";
import { type FoundCommand, findCommand, UnknownCommandError } from "./find-command.ts";
import type { Flag } from "./flag.ts";
import { FlagValues } from "./flag-values.ts";
import type { CliIo } from "./io.ts";
import { type Operands, parseFlags } from "./parse-flags.ts";

/** Runs a command line, without the program's name, and returns the exit code. */
export async function runProgram(program: Program, argv: readonly string[], io: CliIo): Promise<number> {
  try {
    await runCommandLine(program, argv, io);
    return exitCodes.success;
  } catch (thrown) {
    const error = program.convertError?.(thrown) ?? thrown;
    if (error instanceof QuietExit) return error.exitCode;
    if (!(error instanceof CliError)) throw error;
    io.stderr.write(`Error: ${error.message}\n`);
    return error.exitCode;
  }
}

/**
 * Parses a command line.
 * @throws {Error} with cobra's message if it is invalid
 */
export function parseCommandLine(root: Command, argv: readonly string[]) {
  const { path, args } = findCommand(root, argv);
  const { own, inherited } = flagsOf(path);
  const flags = new FlagValues([...own, ...inherited]);
  return { path, ...parseFlags(args, flags), flags };
}

async function runCommandLine(program: Program, argv: readonly string[], io: CliIo): Promise<void> {
  const { path, args } = find(program, argv, io);
  const { own, inherited } = flagsOf(path);
  const flags = new FlagValues([...own, ...inherited]);
  const context = { program, path, io };
  const operands = await readFlags(args, flags, context);
  const command = path.at(-1)!;
  if (command.load === undefined || flags.bool("help")) {
    await printUsage(program, path, io);
    return;
  }
  const missing = own.filter(({ name, required }) => required && (!flags.isGiven(name) || flags.shown(name) === ""));
  if (missing.length > 0) throw await reportUsageError(missingText(missing), context);
  const run = await command.load();
  try {
    await run({ io, program, path, ...operands, flags });
  } catch (error) {
    const isJson = path.some(({ isOwn }) => isOwn) && flags.text("write-out") === "json";
    if (isJson && !(error instanceof QuietExit)) {
      io.stdout.write(`${JSON.stringify({ error: redactCredentials(errorMessage(error)) })}\n`);
    }
    throw error;
  }
}

/** Upstream tools print the error of an invalid command line twice, and so does the appliance. */
function find(program: Program, argv: readonly string[], io: CliIo): FoundCommand {
  try {
    return findCommand(program.root, argv);
  } catch (error) {
    if (!(error instanceof UnknownCommandError)) throw error;
    const hint = `Run '${program.root.name} --help' for usage.`;
    io.stderr.write(`Error: ${error.message}\n${hint}\n`);
    throw new CliError(exitCodes.error, error.message, { cause: error });
  }
}

interface UsageContext {
  readonly program: Program;
  readonly path: readonly Command[];
  readonly io: CliIo;
}

async function readFlags(args: readonly string[], flags: FlagValues, context: UsageContext): Promise<Operands> {
  try {
    return parseFlags(args, flags);
  } catch (error) {
    throw await reportUsageError(errorMessage(error), context);
  }
}

/** Reports an invalid command line as upstream does, with the message both before and after the usage text. */
async function reportUsageError(message: string, { program, path, io }: UsageContext): Promise<Error> {
  io.stderr.write(`Error: ${message}\n`);
  if (program.help === "plain") {
    const { plainUsageText } = await import("./plain-usage.ts");
    io.stderr.write(`${plainUsageText(path)}\n${message}\n`);
    return new QuietExit(exitCodes.error);
  }
  await printUsage(program, path, io);
  io.stderr.write("\n");
  return new CliError(exitCodes.error, message);
}

function missingText(flags: readonly Flag[]): string {
  const names = flags.map(({ name }) => JSON.stringify(name)).sort();
  return `required flag(s) ${names.join(", ")} not set`;
}

/** Prints help for a command, or for the parent of an unknown one. */
export async function printHelp(program: Program, words: readonly string[], io: CliIo) {
  try {
    const { path } = findCommand(program.root, words);
    await printUsage(program, path, io);
  } catch (error) {
    if (!(error instanceof UnknownCommandError)) throw error;
    io.stderr.write(`Unknown help topic [${words.map((word) => `\`${word}\``).join(" ")}]\n`);
    await printUsage(program, [program.root], io);
  }
}

async function printUsage(program: Program, path: readonly Command[], io: CliIo): Promise<void> {
  if (program.help === "plain") {
    const { plainHelpText } = await import("./plain-usage.ts");
    io.stdout.write(plainHelpText(path));
    return;
  }
  const { usageText } = await import("./usage.ts");
  io.stdout.write(usageText(program, path));
}
