// npm run overload -- [--minutes N | --rounds R] [--seed S] [--limit-mib 256] [--upstream] [--groups a,b]
//                     [--targets member,tls,proxy,grpc-proxy] [--election-timeout 1000] [--keep-going]
//
// Needs a writable memory cgroup. Members inherit variables such as ETCD_IO_THREADS. Exit 1 after a failure.
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildForTests } from "../../scripts/test/test-build.ts";
import { groups } from "./heavy/groups.ts";
import { targetKinds } from "./heavy/plan.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string" },
    rounds: { type: "string" },
    seed: { type: "string", default: String(randomInt(1, 1_000_000_000)) },
    "limit-mib": { type: "string", default: "256" },
    "election-timeout": { type: "string", default: "1000" },
    upstream: { type: "boolean", default: false },
    groups: { type: "string" },
    targets: { type: "string" },
    "keep-going": { type: "boolean", default: false },
  },
});

function parseNumber(flag: "minutes" | "rounds" | "seed" | "limit-mib" | "election-timeout"): number {
  const number = Number(values[flag] ?? Number.POSITIVE_INFINITY);
  if (number >= 0) return number;
  throw new Error(`Cannot use --${flag} ${values[flag]}; expected a number`);
}

function parseNames(flag: "groups" | "targets", known: readonly string[]): string[] | undefined {
  const names = values[flag]?.split(",");
  if (names === undefined || names.every((name) => known.includes(name))) return names;
  throw new Error(`Cannot use --${flag} ${names}; expected some of ${known}`);
}

const interruption = new AbortController();
const options = {
  seed: parseNumber("seed"),
  rounds: parseNumber("rounds"),
  minutes: values.minutes === undefined && values.rounds === undefined ? 1 : parseNumber("minutes"),
  limitMib: parseNumber("limit-mib"),
  electionTimeoutMs: parseNumber("election-timeout"),
  isUpstream: values.upstream,
  groups: parseNames("groups", Object.keys(groups)),
  targets: parseNames("targets", targetKinds),
  keepsGoing: values["keep-going"],
  signal: interruption.signal,
  print: console.log,
};
// The helpers read this variable when they are loaded.
process.env.APPLIANCE_TEST_BUILD ??= buildForTests(join(import.meta.dirname, "../.."));
const { runOverload } = await import("./overload.ts");
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => interruption.abort());
const failures = await runOverload(options);
console.log([`${failures.length} failures`, ...failures].join("\n"));
if (failures.length > 0) console.log("Repeat a round with --rounds 1 and its --seed.");
process.exit(failures.length > 0 || interruption.signal.aborted ? 1 : 0);
