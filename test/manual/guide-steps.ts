// The steps in a page of docs/guide, and the comparison of their output. A page has these blocks:
//
//   ```sh              Commands. The first line is `# on m1`, or `# on m1, m2 and m3` to run them on each in turn. It
//                      may end in one of `manners`. They must succeed, unless the manner says otherwise.
//   ```text            The output of the commands before it. A line `...` stands for any lines. Without this block,
//                      the output is not compared. For commands that are left running, it is how the output begins.
//   ```text continued  How the output of the commands that were left running ends.
//   ```yaml            A file. The first line is `# PATH on m1`.
//   <!-- test: ... --> A shell command of the test, for what the text leaves to the reader, or says that it happens.
import assert from "node:assert/strict";

const manners = {
  "": "once",
  "; it fails": "failing",
  "; leave it running": "background",
  "; repeat until it prints this": "repeated",
} as const;

export interface Commands {
  readonly kind: "commands";
  readonly machines: readonly string[];
  readonly manner: (typeof manners)[keyof typeof manners];
  readonly script: string;
  output?: string;
}

type Action =
  | Commands
  | { readonly kind: "continued"; readonly output: string }
  | { readonly kind: "hook"; readonly script: string };

/** `place` is the line of the page, and `section` the anchor of the heading above it. */
export type Step = Action & { readonly place: number; readonly section: string };

const elements =
  /^## (?<heading>[^\n]*)$|^ *<!-- test: (?<hook>[^\n]*) -->$|^(?<indent> *)```(?<type>[^\n]*)\n(?<body>.*?)^ *```$/gms;

export function parseSteps(page: string): Step[] {
  const steps: Step[] = [];
  let section = "";
  for (const { groups, index } of page.matchAll(elements)) {
    const { heading, hook, indent = "", type, body = "" } = groups!;
    const place = page.slice(0, index).split("\n").length;
    const text = body.replace(new RegExp(`^${indent}`, "gm"), "");
    const last = steps.at(-1);
    if (heading !== undefined) section = heading.toLowerCase().replaceAll(" ", "-");
    else if (hook !== undefined) steps.push({ kind: "hook", script: hook, place, section });
    else if (type !== "text") steps.push({ ...parseBlock(type!, text), place, section });
    else if (last?.kind === "commands" && last.output === undefined) last.output = text;
    else assert.fail(`the output in line ${place} has no commands`);
  }
  return steps;
}

function parseBlock(type: string, text: string): Action {
  if (type === "text continued") return { kind: "continued", output: text };
  const [, path, names, manner = ""] = /^# (?:(\/\S+) )?on ([^;\n]+)(;.*)?\n/.exec(text) ?? [];
  const isKnown = names !== undefined && manner in manners && type === (path === undefined ? "sh" : "yaml");
  assert.ok(isKnown, `this block in "${type}" would not be tested:\n${text}`);
  return {
    kind: "commands",
    machines: names.split(/, | and /),
    manner: manners[manner as keyof typeof manners],
    script: path === undefined ? text : `cat >${path} <<'END'\n${text}END\n`,
  };
}

/** What differs between runs. Names, addresses, counts and all words stay. */
const masks: readonly (readonly [RegExp, string])[] = [
  [/\b\d{4}-\d\d-\d\d(T[\d:.]+Z)?|\d{8}T\d{6}Z|@\[[\d.]+\]/g, "TIME"],
  [/\b(?=[0-9a-f]*\d)[0-9a-f]{12,}\b|\bage1\w+|(?<=CA TIME )\w+/g, "ID"],
  [/\b[\d.]+ ?(ms|s|[kMG]?i?B)\b/g, "AMOUNT"],
  [/\b(revision |term |index |-r)\d+/g, "$1NUMBER"],
  [/\b(release|version) 1\.\d+\.\d+/g, "$1 NUMBER"],
  [/\d+ days left/g, "DAYS left"],
  [/same data as m\d/g, "same data as ANOTHER"],
  [/https:\/\/s3[^/]*|http:\/\/10\.0\.0\.100/g, "BUCKET"],
  [/[ \t]+/g, " "],
];

/** These depend on the load of the test's machine: some findings of doctor with their remedies, and progress lines. */
const aboutLoad = /^\w+ .*(p99 is|waited for a CPU).*\n( +-> .*\n)?|^ +waiting for .*\n/gm;

/** Commands list members in the order of their IDs, which are random. */
function sortMembers(output: string): string {
  return output.replace(/\bm\d(=[^,\s]+)?(, ?m\d(=[^,\s]+)?)+/g, (list) => list.split(/, ?/).sort().join());
}

function listLines(output: string): string[] {
  const kept = sortMembers(output.replace(aboutLoad, ""));
  const masked = masks.reduce((text, [pattern, mask]) => text.replace(pattern, mask), kept);
  const lines = masked.split("\n").map((line) => line.trim());
  // `endpoint health` and `member list` have no fixed order.
  const isUnordered = lines.every((line) => line === "" || / is healthy: |^ID, started, /.test(line));
  return (isUnordered ? lines.sort() : lines).filter((line) => line !== "");
}

export function matchesOutput(shown: string, printed: string): boolean {
  const toPattern = (line: string): string => (line === "..." ? "(?:.*\\n)*" : `${RegExp.escape(line)}\\n`);
  const pattern = new RegExp(`^${listLines(shown).map(toPattern).join("")}$`);
  // A rolling restart takes the two followers in either order.
  const swapped = printed.replace(/(?<=\bm|10\.0\.0\.)[23]\b/g, (digit) => (digit === "2" ? "3" : "2"));
  return [printed, swapped].some((one) => pattern.test([...listLines(one), ""].join("\n")));
}

/** In the order in which they are read. */
export const guidePages = ["plan", "install", "connect", "back-up", "monitor", "maintain", "members", "recover"].map(
  (name) => `${name}.md`,
);
