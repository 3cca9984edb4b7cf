import { type Command, commandPath, flagsOf } from "../command.ts";
import { type Flag, valueWhenBare } from "../flag.ts";

/** The subcommands, flags and operands that completion offers after one command. */
export interface Outline {
  /** The full name of the command, such as `etcdctl member add`. */
  readonly path: string;
  readonly commands: readonly Command[];
  /** The visible flags, including inherited ones, sorted by name. */
  readonly flags: readonly Flag[];
  /** Words that can be operands. */
  readonly choices: readonly string[];
}

/** Lists the outlines of a command and all visible commands below it, each parent before its subcommands. */
export function listOutlines(path: readonly Command[]): Outline[] {
  const command = path.at(-1)!;
  const commands = (command.commands ?? []).filter(({ hidden }) => !hidden);
  const { own, inherited } = flagsOf(path);
  const flags = [...own, ...inherited].filter(({ hidden }) => !hidden);
  const outline: Outline = {
    path: commandPath(path),
    commands,
    flags: flags.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    choices: command.choices ?? [],
  };
  return [outline, ...commands.flatMap((below) => listOutlines([...path, below]))];
}

/** The parts that the scripts of several shells share. */
interface Completed {
  readonly outlines: readonly Outline[];
  /** Name of the shell's function. */
  readonly name: string;
  readonly valued: readonly ValuedFlag[];
  /**
   * A shell pattern that matches "<command> <word>" if the word is a flag that takes a value, for example
   * `*" --write-out"|*" -w"|"etcdctl make-mirror --prefix"`.
   */
  readonly valuedPattern: string;
  /** All commands except the program itself, as a pattern. */
  readonly paths: string;
}

export function completed(root: Command): Completed {
  const outlines = listOutlines([root]);
  const valued = flagsWithValues(outlines);
  return {
    outlines,
    name: `_${root.name}`,
    valued,
    valuedPattern: valued.map(formatPattern).join("|"),
    paths: outlines
      .slice(1)
      .map(({ path }) => `"${path}"`)
      .join("|"),
  };
}

/** A flag that needs a value. */
interface ValuedFlag {
  readonly flag: Flag;
  /** The command that this entry is for, or undefined if the flag is the same in all commands that have it. */
  readonly path: string | undefined;
}

/** Every flag with a value, listed once if all commands agree on it. */
export function flagsWithValues(outlines: readonly Outline[]): ValuedFlag[] {
  const found = outlines.flatMap(({ path, flags }) => flags.map((flag) => ({ flag, path })));
  const byName = Map.groupBy(found, ({ flag }) => flag.name);
  return [...byName.values()].flatMap((same): ValuedFlag[] => {
    const valued = same.filter(({ flag }) => valueWhenBare(flag) === undefined);
    const kinds = new Set(same.map(({ flag }) => `${valueWhenBare(flag)} ${flag.choices}`));
    return kinds.size > 1 ? valued : valued.slice(0, 1).map(({ flag }) => ({ flag, path: undefined }));
  });
}

/** Lists a flag's spellings, prefixed with its command if it has one: `-w`, `etcdctl make-mirror --prefix`. */
export function listPlaces({ flag, path }: ValuedFlag): string[] {
  return spellings(flag).map((text) => (path === undefined ? text : `${path} ${text}`));
}

/** Returns the `case` pattern for bash and zsh that matches "<command> <flag>". */
export function formatPattern(valued: ValuedFlag): string {
  return listPlaces(valued)
    .map((place) => (valued.path === undefined ? `*" ${place}"` : `"${place}"`))
    .join("|");
}

/** Returns the long and short forms of a flag, such as `--write-out` and `-w`. */
export function spellings({ name, short }: Flag): string[] {
  return short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`];
}
