// Makes a transcript of etcdctl the same in every run, and a readable text file. The session has already masked IDs,
// sizes and versions.
import { type Rewriting, rewriteSteps, stepsOf, withoutOrder } from "./versions.ts";

const globalFlags = new Set(
  [
    "cacert",
    "cert",
    "key",
    "user",
    "password",
    "endpoints",
    "debug",
    "hex",
    "write-out",
    "command-timeout",
    "dial-timeout",
    "keepalive-time",
    "keepalive-timeout",
    "discovery-srv",
    "discovery-srv-name",
    "auth-jwt-token",
    "max-recv-bytes",
    "max-request-bytes",
    "insecure-discovery",
    "insecure-skip-tls-verify",
    "insecure-transport",
  ].map((name) => `--${name}`),
);

export function isGlobalFlag(flag: string): boolean {
  return globalFlags.has(flag);
}

const rewritings: readonly Rewriting[] = [
  {
    why: "of a log line, only the status that a server has returned is the same in every run",
    pattern: /^\{"level".*("error":"rpc error: code = (?!DeadlineExceeded|Canceled).*)\n|^\{"level".*\n/gm,
    replacement: '{"level":"warn",$1\n',
  },
  { why: "the same", pattern: /^\{"level":"warn",\n/gm, replacement: "" },
  { why: "nothing remains of standard error", pattern: /-- stderr\n(?=exit)/g, replacement: "" },
  {
    why: "3.7 prints how long a defragmentation took",
    command: "defrag",
    pattern: /(?<=took ).*?s\b/g,
    replacement: "<duration>",
  },
  {
    why: "the use of the database depends on the time of its last commit",
    command: "endpoint status",
    pattern: /\d+%/g,
    replacement: "<percent>",
  },
  { why: "the same", command: "endpoint status", pattern: /(?<="DBSizeInUse" : )\d+/g, replacement: "<size>" },
  {
    why: "a new leader may set the cluster version more than once",
    command: "endpoint status",
    pattern: /(?<=true │ false │ \d+ │ )\d+ │ \d+/g,
    replacement: "<index> │ <index>",
  },
  {
    why: "columns are as wide as the endpoint, whose length varies",
    command: "endpoint",
    pattern: /(?<=[+┌┬├┼└┴])([-─])\1+/g,
    replacement: "$1",
  },
  { why: "the same", command: "endpoint", pattern: /(?<=^[|│].*) {2,}/gm, replacement: " " },
  {
    why: "Go's protobuf library writes one or two spaces, depending on the build",
    pattern: / {2}(?=alarm:)/g,
    replacement: " ",
  },
];

/** Box characters of tables are decoded, and all other bytes outside printable ASCII are escaped. */
function printable(latin1: string): string {
  return latin1.replace(/\xe2\x94[\x80-\xbf]|[^\t\n -~]/g, (bytes) =>
    bytes.length > 1 ? Buffer.from(bytes, "latin1").toString() : `\\u{${bytes.charCodeAt(0).toString(16)}}`,
  );
}

/** Every help text of 3.4 ends with the global flags. One copy is enough. */
function withoutGlobalFlags(step: string): string {
  if (step.startsWith("$ etcdctl get --help\n")) return step;
  return step.replace(/^ +(?:-\w, )?(--[\w-]+).*\n/gm, (line, flag: string) => (isGlobalFlag(flag) ? "" : line));
}

export function normalize(transcript: string): string {
  const steps = stepsOf(printable(transcript)).map((step) => withoutOrder(withoutGlobalFlags(step)));
  return rewriteSteps(steps.join(""), rewritings);
}
