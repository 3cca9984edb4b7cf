// Help in the form of spf13/cobra without a template, which the subcommands of `etcd` have.

import { goQuoteText } from "../base/index.ts";
import { type Command, commandPath, flagsOf } from "./command.ts";
import { type Flag, formatDefault, valueWhenBare } from "./flag.ts";

/** Command names are padded to this width. */
const nameColumns = 11;

/** Describes the last command on the path. */
export function plainHelpText(path: readonly Command[]): string {
  return `${path.at(-1)!.short}\n\n${plainUsageText(path)}`;
}

/** The part that follows the error of an invalid command line. */
export function plainUsageText(path: readonly Command[]): string {
  const command = path.at(-1)!;
  const name = commandPath(path);
  const below = (command.commands ?? []).filter(({ hidden }) => !hidden);
  const { own, inherited } = flagsOf(path);
  const sections = [
    ["Usage:", ...usageLines(command, name)],
    ...(below.length === 0 ? [] : [["Available Commands:", ...below.map(commandLine)]]),
    ["Flags:", ...flagLines(own)],
    ...(inherited.length === 0 ? [] : [["Global Flags:", ...flagLines(inherited)]]),
    ...(below.length === 0 ? [] : [[`Use "${name} [command] --help" for more information about a command.`]]),
  ];
  return `${sections.map((lines) => lines.join("\n")).join("\n\n")}\n`;
}

function usageLines({ load, commands, operands }: Command, name: string): string[] {
  const own = operands === undefined ? name : `${name} ${operands}`;
  return [
    ...(load === undefined ? [] : [`  ${own} [flags]`]),
    ...(commands === undefined ? [] : [`  ${name} [command]`]),
  ];
}

function commandLine({ name, short }: Command): string {
  return `  ${name.padEnd(nameColumns)} ${short}`;
}

function flagLines(flags: readonly Flag[]): string[] {
  const shown = flags.filter(({ hidden }) => !hidden).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = shown.map(formatName);
  const columns = Math.max(...names.map(({ length }) => length));
  return shown.map((flag, n) => `${names[n]!.padEnd(columns)}   ${flag.help}${defaultOf(flag)}`);
}

function formatName(flag: Flag): string {
  const short = flag.short === undefined ? "      " : `  -${flag.short}, `;
  const type = valueWhenBare(flag) === undefined ? ` ${flag.kind}` : "";
  return `${short}--${flag.name}${type}`;
}

/** Formats the default of a flag for the help, if the flag declares one. */
function defaultOf(flag: Flag): string {
  if (flag.initial === undefined) return "";
  const shown = formatDefault(flag);
  return ` (default ${flag.kind === "string" ? goQuoteText(shown) : shown})`;
}
