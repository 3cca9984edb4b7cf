import type { Flag } from "./flag.ts";
import type { FlagValues } from "./flag-values.ts";
import type { CliIo } from "./io.ts";

/** A command as data, for help, completion and lookup; its code is loaded when it runs. */
export interface Command {
  /** The name on the command line. */
  readonly name: string;
  /** The rest of the usage line: `[options] <key> [range_end]`. */
  readonly operands?: string;
  /** A one-line description for the help. */
  readonly short: string;
  readonly long?: string;
  readonly flags?: readonly Flag[];
  /** Flags that all subcommands inherit. */
  readonly sharedFlags?: readonly Flag[];
  readonly commands?: readonly Command[];
  /** The heading under which its parent's help lists it, in one line. Either all siblings have one, or none. */
  readonly group?: string;
  /** Words that completion offers as operands. */
  readonly choices?: readonly string[];
  /** Upstream lacks the command. With `-w json`, a failure of it or of a subcommand prints a JSON object too. */
  readonly isOwn?: boolean;
  /** Not shown by help and completion. */
  readonly hidden?: boolean;
  /**
   * Loads the command's code. A command that only groups subcommands omits this, and prints its help when it is run.
   */
  load?(): Promise<CommandRun>;
}

/** @throws {CliError} or {QuietExit} for an exit code other than 0 */
type CommandRun = (invocation: CliInvocation) => Promise<void>;

/** The parsed command line. */
export interface CliInvocation {
  readonly io: CliIo;
  readonly program: Program;
  /** The path from the program to the command. */
  readonly path: readonly Command[];
  /** The operands, without flags and command names. */
  readonly args: readonly string[];
  /** Number of operands before "--"; undefined without "--". */
  readonly argsBeforeDash: number | undefined;
  /** Flags of the command and those inherited. */
  readonly flags: FlagValues;
}

export interface Program {
  readonly root: Command;
  readonly version: string;
  readonly apiVersion: string;
  /** Form of the help: that of etcd's tools, or that of the server's subcommands. @default "tool" */
  readonly help?: "tool" | "plain";
  /** Converts the errors of libraries to `CliError`s, and returns other errors unchanged. */
  readonly convertError?: (error: unknown) => unknown;
}

/** Returns the full name of a command, such as `etcdctl member add`. */
export function commandPath(path: readonly Command[]): string {
  return path.map(({ name }) => name).join(" ");
}

/** Every command has this flag. */
function helpFlag(command: Command): Flag {
  return { name: "help", short: "h", kind: "bool", help: `help for ${command.name}` };
}

/** Flags of the last command only, and those it inherits. */
export function flagsOf(path: readonly Command[]): { own: Flag[]; inherited: Flag[] } {
  const command = path.at(-1)!;
  return {
    own: [...(command.flags ?? []), ...(command.sharedFlags ?? []), helpFlag(command)],
    inherited: path.slice(0, -1).flatMap(({ sharedFlags = [] }) => sharedFlags),
  };
}
