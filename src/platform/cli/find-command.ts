// Finds the command that a command line names, as spf13/cobra does, including unique prefixes of names.
import { type Command, flagsOf } from "./command.ts";
import { type Flag, valueWhenBare } from "./flag.ts";

/** The word is not a command of the program. The message has several lines if there are suggestions. */
export class UnknownCommandError extends Error {
  override readonly name = "UnknownCommandError";
}

export interface FoundCommand {
  readonly path: readonly Command[];
  /** All words except the names of commands. */
  readonly args: readonly string[];
}

/** @throws {UnknownCommandError} */
export function findCommand(root: Command, args: readonly string[]): FoundCommand {
  const path = [root];
  let rest = [...args];
  for (;;) {
    const [at] = findWordIndexes(rest, path);
    if (at === undefined) return { path, args: rest };
    const next = findSubcommand(path.at(-1)!, rest[at]!);
    if (next === undefined) {
      if (path.length === 1) throw new UnknownCommandError(unknownText(root, rest[at]!));
      return { path, args: rest };
    }
    path.push(next);
    rest = rest.toSpliced(at, 1);
  }
}

function unknownText(root: Command, word: string): string {
  const close = suggestionsFor(root, word);
  const text = `unknown command ${JSON.stringify(word)} for ${JSON.stringify(root.name)}`;
  if (close.length === 0) return text;
  return `${text}\n\nDid you mean this?\n${close.map((name) => `\t${name}\n`).join("")}`;
}

function findSubcommand(command: Command, word: string): Command | undefined {
  const commands = command.commands ?? [];
  const exact = commands.find(({ name }) => name === word);
  if (exact !== undefined) return exact;
  const close = commands.filter(({ name, hidden }) => name.startsWith(word) && !hidden);
  return close.length === 1 ? close[0] : undefined;
}

/** Positions of the words that are neither flags nor values of flags. */
function findWordIndexes(args: readonly string[], path: readonly Command[]): number[] {
  const { own, inherited } = flagsOf(path);
  const flags = [...own, ...inherited];
  const places: number[] = [];
  for (let at = 0; at < args.length; at += 1) {
    const arg = args[at]!;
    if (arg === "--") break;
    if (takesNextWord(arg, flags)) at += 1;
    else if (arg !== "" && !arg.startsWith("-")) places.push(at);
  }
  return places;
}

/** An unknown flag is assumed to have a value; it is rejected later, by name. */
function takesNextWord(arg: string, flags: readonly Flag[]): boolean {
  if (arg.includes("=")) return false;
  if (arg.startsWith("--")) {
    const flag = flags.find(({ name }) => name === arg.slice(2));
    return flag === undefined || valueWhenBare(flag) === undefined;
  }
  if (!arg.startsWith("-") || arg.length !== 2) return false;
  const flag = flags.find(({ short }) => short === arg[1]);
  return flag === undefined || valueWhenBare(flag) === undefined;
}

/** Maximum distance between a word and a command's name for a suggestion (cobra: SuggestionsMinimumDistance). */
const distanceMax = 2;

/** Names of commands similar to the word, in the order of the table. */
function suggestionsFor(root: Command, word: string): string[] {
  const typed = word.toLowerCase();
  return (root.commands ?? [])
    .filter(({ hidden }) => !hidden)
    .map(({ name }) => name)
    .filter((name) => name.startsWith(typed) || distance(typed, name) <= distanceMax);
}

/** Number of letters to insert, remove or change (Levenshtein distance). */
function distance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, n) => n);
  for (let i = 1; i <= from.length; i += 1) {
    const above = row;
    row = [i];
    for (let j = 1; j <= to.length; j += 1) {
      const change = above[j - 1]! + (from[i - 1] === to[j - 1] ? 0 : 1);
      row.push(Math.min(above[j]! + 1, row[j - 1]! + 1, change));
    }
  }
  return row[to.length]!;
}
