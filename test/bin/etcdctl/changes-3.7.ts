// Output of upstream etcdctl 3.7 that differs from 3.5, which the appliance's etcdctl follows. Any other difference is
// a bug.
import { isGlobalFlag } from "./normalize.ts";
import { type Rewriting, rewriteSteps, stepsOf } from "./versions.ts";

/** They apply to the transcripts of both programs, in this order. */
const rewritings: readonly Rewriting[] = [
  { why: "logs are not output", pattern: /^\{"level".*\n/gm, replacement: "" },
  { why: "3.7 has no such command", command: "migrate", pattern: /[\s\S]+/g, replacement: "" },
  {
    why: "3.7 waits two seconds before it deletes a range, and says so",
    command: "del",
    pattern: /^(Warning: Keys between |In etcd v3\.6, the operation will be suspended ).*\n/gm,
    replacement: "",
  },
  { why: "3.7 draws tables with box characters", pattern: /[┌┬┐├┼┤└┴┘]/g, replacement: "+" },
  { why: "the same", pattern: /─/g, replacement: "-" },
  { why: "the same", pattern: /│/g, replacement: "|" },
  {
    why: "3.7 prints the revision of a hash",
    command: "endpoint hashkv",
    pattern: /(?<=^<endpoint>, \d+), \d+$|^"HashRevision" : .*\n/gm,
    replacement: "",
  },
  {
    why: "the same in a table",
    command: "endpoint hashkv",
    pattern: /^(\|[^|\n]*\|[^|\n]*\|)[^|\n]*\|$/gm,
    replacement: "$1",
  },
  {
    why: "3.7 prints the storage version, the size in use, the quota and the downgrade of a member",
    command: "endpoint status",
    pattern: /^"(StorageVersion|DBSizeInUse|DBSizeQuota|Downgrade\w+)" : .*\n/gm,
    replacement: "",
  },
  {
    why: "the same in a line",
    command: "endpoint status",
    pattern: /<version>, (<size>, )<size>, <percent>, [^,]*, (.*), , false$/gm,
    replacement: "$1$2",
  },
  {
    why: "the same in a table",
    command: "endpoint status",
    pattern: /^\|((?:[^|\n]*\|){3})[^|\n]*\|([^|\n]*\|)(?:[^|\n]*\|){3}((?:[^|\n]*\|){6})(?:[^|\n]*\|){2}$/gm,
    replacement: "|$1$2$3",
  },
  {
    why: "so the lines of these tables have more columns",
    command: "endpoint",
    pattern: /^(\+-)+\+$/gm,
    replacement: "+-+",
  },
  {
    why: "3.5 has no term among the fields of a status",
    pattern: /("RaftIndex" : .*\n)"RaftTerm" : .*\n/g,
    replacement: "$1",
  },
  {
    why: "the protobuf library of 3.7 writes no space after an alarm, in etcdctl",
    command: "alarm",
    pattern: /(alarm:NOSPACE) /g,
    replacement: "$1",
  },
  {
    why: "3.7 prints how long a defragmentation took",
    command: "defrag",
    pattern: /\. took <duration>\.?/g,
    replacement: "",
  },
  {
    why: "3.7 omits the revision of a member list, which has none",
    command: "member list",
    pattern: /^"Revision" : 0\n/gm,
    replacement: "",
  },
  {
    why: "3.5 misspells this field with --hex",
    command: "member list --hex",
    pattern: /"clientURLS"/g,
    replacement: '"clientURLs"',
  },
  {
    why: "the appliance has these commands in addition, and suggests them",
    pattern: /^\t(ls|tree|du|doctor)\n/gm,
    replacement: "",
  },
  {
    why: "3.5 reports an unknown command twice",
    pattern: /^(Error: unknown command .*\n)([\s\S]*Run 'etcdctl --help' for usage\.\n)\1[\s\S]*(?=^exit )/gm,
    replacement: "$1$2",
  },
  {
    why: "upstream etcdctl runs stty, which complains where there is no terminal",
    pattern: /^stty: .*\n/gm,
    replacement: "",
  },
  { why: "nothing remains of standard error", pattern: /-- stderr\n(?=exit)/g, replacement: "" },
];

/**
 * Help texts have another layout in 3.7. This leaves the command, the names of its flags, the error and the exit code.
 */
function withoutHelpLayout(step: string): string {
  if (!/^(USAGE|Usage):$/m.test(step)) return step;
  const lines = step.trimEnd().split("\n");
  const flags = lines
    .flatMap((line) => /^ +(?:-\w, )?(--[\w-]+)/.exec(line)?.[1] ?? [])
    .filter((flag) => !isGlobalFlag(flag) && flag !== "--text-json" && flag !== "--wide");
  const errors = new Set(lines.filter((line) => line.startsWith("Error: ")));
  return [lines[0], flags.sort().join(" "), ...errors, `${lines.at(-1)}\n`].join("\n");
}

/** A transcript of upstream etcdctl 3.7 or of the appliance's, without the known differences between them. */
export function withoutChangesOf37(transcript: string): string {
  return rewriteSteps(stepsOf(transcript).map(withoutHelpLayout).join(""), rewritings);
}
