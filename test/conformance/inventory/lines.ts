// An inventory lists what a release offers, one fact per line, so that releases can be compared as sets:
//
//   command etcdctl member add
//   flag etcdctl --write-out -w value default simple      `switch` if it takes no value; a default of zero is omitted
//   gate PriorityRequest ALPHA false
//   metric etcd_network_known_peers gauge Local Remote
//   error FailedPrecondition etcdserver: not capable
import { join } from "node:path";

export const inventoryVersions = ["3.4.23", "3.5.37", "3.6.18", "3.7.5"] as const;

export function inventoryFile(version: string): string {
  return join(import.meta.dirname, `../testdata/inventory-${version}.txt`);
}

interface FlagFacts {
  readonly name: string;
  readonly short?: string | undefined;
  readonly isSwitch: boolean;
  /** As help shows it, without quotes. */
  readonly initial?: string;
}

const zeroValues = new Set(["", "false", "0", "0s", "[]"]);

export function formatFlagLine(command: string, { name, short, isSwitch, initial = "" }: FlagFacts): string {
  const words = ["flag", command, `--${name}`, ...(short ? [`-${short}`] : []), isSwitch ? "switch" : "value"];
  return [...words, ...(zeroValues.has(initial) ? [] : ["default", initial])].join(" ");
}

export function formatMetricLine(name: string, type: string, labels: readonly string[]): string {
  return ["metric", name, type, ...labels.toSorted()].join(" ");
}

/** The families on a page of /metrics, without those of Go's runtime, which depend on the compiler. */
export function parseMetricLines(page: string): string[] {
  return [...page.matchAll(/^# TYPE (?!go_)(\S+) (\S+)\n[^#{\s]+(?:\{(.*)\})? /gm)].map(
    ([, name, type, pairs = ""]) => {
      const labels = [...pairs.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => label!);
      return formatMetricLine(
        name!,
        type!,
        labels.filter((label) => label !== "le" && label !== "quantile"),
      );
    },
  );
}
