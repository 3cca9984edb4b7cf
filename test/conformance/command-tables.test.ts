// Compares the commands and flags of upstream etcdctl and etcdutl 3.4 to 3.6 with the tables from which the appliance's
// programs, their help and their completions are made. `inventory` covers what 3.7 adds.
// @reads docs/reference/compatibility-tools.md
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { etcdctl } from "../../src/bin/etcdctl/commands.ts";
import { etcdutl } from "../../src/bin/etcdutl/commands.ts";
import { type Command, commandPath, flagsOf } from "../../src/platform/cli/command.ts";
import { type Flag, initialValue, parseFlagValue } from "../../src/platform/cli/flag.ts";

interface UpstreamFlag extends Pick<Flag, "name" | "short" | "kind"> {
  /** As given on the command line. */
  readonly default: string;
}

interface UpstreamCommand {
  /** Without the program's name: `member add`. */
  readonly name: string;
  readonly flags?: readonly UpstreamFlag[];
  /** Words that are allowed as its operand. */
  readonly choices?: readonly string[];
}

interface UpstreamProgram {
  readonly globalFlags: readonly UpstreamFlag[];
  readonly commands: readonly UpstreamCommand[];
}

type ProgramName = "etcdctl" | "etcdutl";
const upstream: Readonly<Record<ProgramName, UpstreamProgram>> = JSON.parse(
  readFileSync(new URL("testdata/commands.json", import.meta.url), "utf8"),
);
const appliance: Readonly<Record<ProgramName, Command>> = { etcdctl, etcdutl };

/** Commands that only explain why they do nothing. */
const refused: Readonly<Record<string, string>> = {
  "etcdutl backup": "copies a v2 store with new identities; removed in 3.6",
  "etcdutl migrate": "there is one schema for all versions",
  "etcdutl snapshot save": "it is the server that makes snapshots; rejected by upstream etcdutl too",
};

/** Additions of 3.7, of Debian and of the appliance: commands with all of their subcommands, and flags. */
const additional: readonly string[] = [
  "etcdctl get --text-json",
  "etcdctl get --stream",
  "etcdctl endpoint status --wide",
  "etcdctl options",
  "etcdctl completion --no-descriptions",
  "etcdutl completion --no-descriptions",
  "etcdctl ls",
  "etcdctl tree",
  "etcdctl du",
  "etcdctl history",
  "etcdctl doctor",
  "etcdctl console",
  "etcdctl certs",
  "etcdctl backup",
  "etcdctl restore",
  "etcdctl undo",
  "etcdctl init",
  "etcdctl cluster",
  "etcdctl auth apply",
  "etcdctl snapshot restore --running-endpoints",
  "etcdctl snapshot restore --disable-auth",
  "etcdutl snapshot restore --disable-auth",
  "etcdutl cluster",
  "etcdutl import",
  "etcdutl export",
  "etcdutl snapshot export",
  "etcdutl snapshot salvage",
  "etcdutl help",
  ...["running-endpoints", "cacert", "cert", "key", "insecure-skip-tls-verify", "user", "password"].map(
    (flag) => `etcdutl snapshot restore --${flag}`,
  ),
];

/** From the program to the command; names must be complete. */
function pathOf(root: Command, words: string): Command[] | undefined {
  const path = [root];
  for (const word of words.split(" ")) {
    const next = path.at(-1)!.commands?.find(({ name }) => name === word);
    if (next === undefined) return undefined;
    path.push(next);
  }
  return path;
}

/** Its own flags and those of its group, without the program's flags and `--help`. */
function flagsAt(path: readonly Command[]): Flag[] {
  const { own } = flagsOf(path);
  const shared = path.slice(1, -1).flatMap(({ sharedFlags = [] }) => sharedFlags);
  return [...own, ...shared].filter(({ name }) => name !== "help");
}

function assertSame(where: string, wanted: UpstreamFlag, flags: readonly Flag[]): void {
  const flag = flags.find(({ name }) => name === wanted.name);
  assert.ok(flag !== undefined, `${where} has no --${wanted.name}`);
  const { kind, short } = flag;
  assert.deepEqual(
    { kind, short, default: initialValue(flag) },
    { kind: wanted.kind, short: wanted.short, default: defaultOf(wanted) },
    `${where} --${wanted.name}`,
  );
}

function defaultOf({ kind, default: text }: UpstreamFlag): unknown {
  return parseFlagValue(kind, text);
}

function pathsBelow(path: readonly Command[]): (readonly Command[])[] {
  const below = path.at(-1)!.commands ?? [];
  return [path, ...below.flatMap((command) => pathsBelow([...path, command]))];
}

for (const program of ["etcdctl", "etcdutl"] as const) {
  const { globalFlags, commands } = upstream[program];
  const root = appliance[program];

  test(`${program} has every global flag of the upstream one`, () => {
    for (const flag of globalFlags) assertSame(program, flag, root.sharedFlags ?? []);
    const names = globalFlags.map(({ name }) => name);
    const others = (root.sharedFlags ?? []).filter(({ name }) => !names.includes(name));
    // Those of 3.7 are compared in `inventory`.
    assert.deepEqual(
      others.map(({ name }) => name),
      program === "etcdctl" ? ["auth-jwt-token"] : ["timeout"],
    );
  });

  for (const { name, flags = [], choices } of commands) {
    test(`${program} ${name} has the flags of the upstream one`, () => {
      const path = pathOf(root, name);
      assert.ok(path !== undefined, `${program} has no ${name}`);
      assert.ok(path.at(-1)!.load !== undefined, "it can run");
      for (const flag of flags) assertSame(`${program} ${name}`, flag, flagsAt(path));
      if (choices !== undefined) assert.deepEqual(path.at(-1)!.choices, choices);
    });
  }

  test(`${program} has no additions except those listed here`, () => {
    const isListed = (text: string): boolean =>
      additional.some((known) => text === known || text.startsWith(`${known} `));
    const found = pathsBelow([root])
      .slice(1)
      .flatMap((path) => {
        const words = commandPath(path);
        const known = commands.find(({ name }) => `${program} ${name}` === words);
        const isGroup = path.at(-1)!.load === undefined;
        const isOwn = path.some((command) => command.isOwn);
        assert.equal(isOwn, isListed(words) && !/ (options|help)$/.test(words), `isOwn of ${words}`);
        if (isListed(words)) return [];
        if (known === undefined) return isGroup ? [] : [words];
        const names = (known.flags ?? []).map((flag) => flag.name);
        return flagsAt(path)
          .filter((flag) => !names.includes(flag.name))
          .map((flag) => `${words} --${flag.name}`)
          .filter((text) => !isListed(text));
      });
    assert.deepEqual(found, []);
  });
}

test("commands that only explain themselves, and the appliance's additions, exist", () => {
  const isThere = (text: string): boolean => {
    const [words = "", flag] = text.split(" --");
    const [program, ...rest] = words.split(" ");
    const path = pathOf(appliance[program as ProgramName], rest.join(" "));
    if (path === undefined || flag === undefined) return path !== undefined;
    return flagsAt(path).some(({ name }) => name === flag);
  };
  for (const text of [...Object.keys(refused), ...additional]) assert.ok(isThere(text), text);
});

test("the page on compatibility lists exactly the commands that are rejected", () => {
  const page = readFileSync(new URL("../../docs/reference/compatibility-tools.md", import.meta.url), "utf8");
  const section = page.split(/^## /m).find((part) => part.startsWith("Unsupported commands\n"));
  assert.ok(section !== undefined, "the page has a section Unsupported commands");
  const listed = [...section.matchAll(/^\| `([^`]+)` \|/gm)].map(([, words]) => words!);
  const commands = listed.filter((words) => !words.includes(" --"));
  assert.deepEqual(commands.toSorted(), Object.keys(refused).toSorted());
});
