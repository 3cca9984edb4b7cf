// Output of upstream etcdctl 3.4 that differs from 3.5, which the appliance follows.
import { upstreamMinor } from "../../support/upstream.ts";

export interface Rewriting {
  readonly why: string;
  /** Steps that start with this; all if absent. */
  readonly command?: string;
  readonly pattern: RegExp;
  readonly replacement: string;
}

const rewritings: readonly Rewriting[] = [
  {
    why: "logs are not output: they differ in form, and 3.5 logs more attempts",
    pattern: /^\{"level".*\n/gm,
    replacement: "",
  },
  { why: "3.4 writes some of its logs as text", pattern: /^20\d\d-\d\d-\d\d [\d:.]+ [A-Z] \| .*\n/gm, replacement: "" },
  {
    why: "answers of a transaction have the names of Go's fields in 3.4",
    pattern: /"ResponseRange":/g,
    replacement: '"response_range":',
  },
  { why: "the same", pattern: /"ResponsePut":/g, replacement: '"response_put":' },
  { why: "the same", pattern: /"ResponseDeleteRange":/g, replacement: '"response_delete_range":' },
  {
    why: "3.5 has no term among the fields of a status",
    pattern: /("RaftIndex" : .*\n)"RaftTerm" : .*\n/g,
    replacement: "$1",
  },
  {
    why: "3.5 warns of what 3.6 does about a range",
    pattern: /^In etcd v3\.6, the operation will be suspended .*\n/gm,
    replacement: "",
  },
  {
    why: "3.4 says on standard error that an endpoint is healthy",
    command: "endpoint health",
    pattern: /^-- stderr\n/gm,
    replacement: "",
  },
  {
    why: "3.5 begins the sentence in lower case",
    command: "watch",
    pattern: /^Error: Error reading watch request line/gm,
    replacement: "Error: error reading watch request line",
  },
  {
    why: "3.5 hands on the exit code of what ran under a lock",
    command: "lock",
    pattern: /^(Error: exit status (\d+)\n)exit 1$/gm,
    replacement: "$1exit $2",
  },
  {
    why: "the same: -1 where it was a signal",
    command: "lock",
    pattern: /^(Error: signal: .*\n)exit 1$/gm,
    replacement: "$1exit 255",
  },
  {
    why: "since 3.6, and in the appliance, the line says that a new member is a learner",
    command: "member add",
    pattern: / added as learner to /g,
    replacement: " added to ",
  },
  {
    why: "a tool prints its version",
    pattern: /^(\t|etcdctl version: |API version: )3\.\d+(\.\d+)?$/gm,
    replacement: "$1<version>",
  },
  { why: "3.5 has these flags in addition", pattern: /^ +--(count-only|range|data-dir)\b.*\n/gm, replacement: "" },
  {
    why: "3.6 has these flags in addition",
    pattern: /^ +--?(max-request-bytes|max-recv-bytes|(min|max)-(create|mod)-rev)\b.*\n/gm,
    replacement: "",
  },
  {
    why: "3.7 has --stream and --auth-jwt-token in addition, and the appliance --text-json and --wide",
    pattern: /^ +--?(stream|auth-jwt-token|text-json|wide)\b.*\n/gm,
    replacement: "",
  },
  {
    why: "the appliance has these commands in addition, and suggests them",
    pattern: /^\t(ls|tree|du|doctor)\n/gm,
    replacement: "",
  },
  {
    why: "upstream etcdctl runs stty, which complains where there is no terminal",
    pattern: /^stty: .*\n/gm,
    replacement: "",
  },
  {
    why: "3.5 has no cluster-wide defrag flag of its own, and describes its columns of members and endpoints differently",
    pattern: /^\t+(The items in the lists are) .*\n/gm,
    replacement: "\t$1 …\n",
  },
  { why: "the columns of a help text are as wide as its longest flag", pattern: /\t+/g, replacement: "\t" },
  { why: "nothing remains of standard error", pattern: /^-- stderr\n(?=exit)/gm, replacement: "" },
];

/** Steps that 3.4 does not support, or handles without the checks of 3.5. */
const newerSteps: readonly { readonly why: string; readonly step: RegExp }[] = [
  { why: "a flag of 3.5", step: /^get .*--count-only/ },
  { why: "3.4 does not look at alarms", step: /^endpoint health$/ },
  { why: "3.4 does not write identifiers in hexadecimal", step: /^member list .*--hex/ },
  { why: "before 3.6, the root role shows only what it was granted", step: /^role get root / },
];

/** The parts of a transcript, each with a command line and its output. */
export function stepsOf(transcript: string): string[] {
  return transcript.split(/^(?=\$ etcdctl )/m);
}

function commandLineOf(step: string): string {
  return /^\$ etcdctl (.*)/.exec(step)?.[1] ?? "";
}

export function rewriteSteps(transcript: string, rules: readonly Rewriting[]): string {
  const rewrite = (step: string) =>
    rules
      .filter(({ command = "" }) => commandLineOf(step).startsWith(command))
      .reduce((result, { pattern, replacement }) => result.replace(pattern, replacement), step);
  return stepsOf(transcript).map(rewrite).join("");
}

/** A transcript of upstream etcdctl, of any version, as 3.5 would have written it. */
export function asNewer(transcript: string): string {
  const steps = stepsOf(transcript).filter((text) => !newerSteps.some(({ step }) => step.test(commandLineOf(text))));
  return rewriteSteps(steps.map(withoutOrder).join(""), [...rewritings, alarmInStatus]);
}

const alarmInStatus: Rewriting = {
  why: "up to 3.6, a space follows an alarm in the errors of a status",
  command: "endpoint status",
  pattern: /(alarm:NOSPACE) +/g,
  replacement: "$1",
};

/** A transcript without what the appliance and upstream etcd of this minor version are known to return differently. */
export function withoutServerChanges(transcript: string): string {
  const minor = upstreamMinor();
  if (minor >= 7) return transcript;
  const trimmed = rewriteSteps(transcript, [alarmInStatus]);
  if (minor === 6) return trimmed;
  return stepsOf(trimmed)
    .filter((step) => !commandLineOf(step).startsWith("role get root "))
    .join("");
}

/** Members are listed by ID, and new IDs are random, so their order has no meaning. */
export function withoutOrder(text: string): string {
  if (!/^member (list$|add )/.test(commandLineOf(text))) return text;
  const cluster = text.replace(/(?<=ETCD_INITIAL_CLUSTER=")[^"]*/, (members) => members.split(",").sort().join(","));
  return cluster.replace(
    /(?:^.*, (?:un)?started, .*\n)+/gm,
    (lines) => `${lines.trimEnd().split("\n").sort().join("\n")}\n`,
  );
}
