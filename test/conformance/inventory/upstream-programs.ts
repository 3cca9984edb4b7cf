// Commands, flags and feature gates, from the output of upstream's programs.
import { basename } from "node:path";
import { runCommand } from "../../support/command.ts";
import { formatFlagLine } from "./lines.ts";

async function readOutput(program: string, args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await runCommand(program, args);
  return stdout + stderr;
}

/** The indented lines below the headings that match. */
function findSections(help: string, heading: RegExp): string[] {
  return help
    .split(/^(?=\S)/m)
    .map((section) => section.split("\n"))
    .flatMap(([title, ...lines]) => (heading.test(title!) ? lines : []));
}

/** `  -w, --write-out="simple"<tab>text`, or `--hex[=false]`: the help of etcdctl up to 3.6. */
const assignedFlag = /^\s+(?:-(\w), )?--([\w-]+)(?:\[=(\w+)\]|=([^\t]*))\t/;
/** `  -w, --write-out string   text (default "simple")`: cobra's. */
const typedFlag = /^\s+(?:-(\w), )?--([\w-]+)( \S+)? {2}.*?(?:\(default (\S+)\))?$/;

function parseFlag(command: string, line: string): string[] {
  const unquote = (text = ""): string => text.replace(/^"(.*)"$/, "$1");
  const assigned = assignedFlag.exec(line);
  if (assigned !== null) {
    const [, short, name, bare, initial] = assigned;
    return [
      formatFlagLine(command, { name: name!, short, isSwitch: bare !== undefined, initial: unquote(bare ?? initial) }),
    ];
  }
  const typed = typedFlag.exec(line);
  if (typed === null) {
    if (/^\s{1,6}-/.test(line)) throw new Error(`Cannot parse a flag of ${command}: ${line}`);
    return [];
  }
  const [, short, name, type, initial] = typed;
  return [formatFlagLine(command, { name: name!, short, isSwitch: type === undefined, initial: unquote(initial) })];
}

/** A command with its flags, and all commands below it. */
export async function listCommands(program: string, words: readonly string[] = []): Promise<string[]> {
  const command = [basename(program), ...words].join(" ");
  const help = await readOutput(program, [...words, "--help"]);
  const below = new Set(
    findSections(help, /commands:?$/i).flatMap((line) => /^\s+([a-z][\w-]*)/.exec(line)?.[1] ?? []),
  );
  const flags = findSections(help, /^(Flags|OPTIONS):$/);
  // From 3.7 on, etcdctl lists its global flags only there.
  if (below.has("options")) flags.push(...(await readOutput(program, ["options"])).split("\n"));
  const lines = [`command ${command}`, ...flags.flatMap((line) => parseFlag(command, line))];
  for (const name of below) lines.push(...(await listCommands(program, [...words, name])));
  return lines.filter((line) => !line.includes(" --help "));
}

/**
 * The server's help is written by hand and omits flags, so each candidate is tried. Two unknown flags follow it, so
 * that no server starts: the one that the error names shows whether the candidate has taken a value.
 */
export async function listServerFlags(etcd: string, candidates: readonly string[]): Promise<string[]> {
  const help = await readOutput(etcd, ["--help"]);
  const names = new Set([...candidates, ...[...help.matchAll(/ --([a-z][\w.-]*\w)/g)].map(([, name]) => name!)]);
  names.delete("help");
  const lines: string[] = [];
  for (const name of names) {
    const output = await readOutput(etcd, [`--${name}`, "--unknown-first", "--unknown-second"]);
    const unknown = /flag provided but not defined: -(\S+)/.exec(output)?.[1];
    if (unknown !== name) lines.push(formatFlagLine("etcd", { name, isSwitch: unknown === "unknown-first" }));
  }
  const gates = [...help.matchAll(/(\w+)=true\|false \((\w+) - default=(\w+)\)/g)];
  return [...lines, ...gates.map(([, name, stage, initial]) => `gate ${name} ${stage} ${initial}`)];
}
