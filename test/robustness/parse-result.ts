// Reads the verbose log of one run of upstream's suite.

export interface RunResult {
  /**
   * - "too slow": the only complaint is that the traffic was below the suite's minimum rate, so the run proves nothing.
   * - "unchecked": the suite could not parse a valid WAL entry, and stopped before it checked the history.
   * - "skipped": no fault was injected.
   */
  readonly verdict: "passed" | "failed" | "too slow" | "unchecked" | "skipped";
  readonly fault: string;
  readonly isMixed: boolean;
  /** Successful requests per second before the fault. */
  readonly rate: number;
  readonly errors: readonly string[];
}

/** Members write such entries while the cluster version is undecided. Upstream's members ignore them; see `formFor`. */
const hiddenPublication =
  /^Unhandled raft request: header:\S+\s+range:\{\}\s+19001:"\S+\/0\/(members\/\w+\/attributes|version)/;

function classifyFailure(errors: readonly string[]): RunResult["verdict"] {
  if (errors.length === 0) return "failed";
  const others = errors.filter((error) => !error.startsWith("Requiring minimal"));
  if (others.length === 0) return "too slow";
  return others.every((error) => hiddenPublication.test(error)) ? "unchecked" : "failed";
}

/** @param options.upstream - The path of upstream's etcd. */
export function parseResult(log: string, { isSuccess, upstream }: { isSuccess: boolean; upstream: string }): RunResult {
  const fault = /Triggering failpoint\s+\{"failpoint": "(\w+)"/.exec(log)?.[1];
  // Go marks no line as an error. These are the places where the suite reports one.
  const errors = [...log.matchAll(/^\s*(?:(?:main_test|traffic)\.go:\d+|Error|panic):[ \t]+(\S.*)/gm)].map(
    ([, text]) => text!,
  );
  const good = fault === undefined ? "skipped" : "passed";
  return {
    verdict: isSuccess ? good : classifyFailure(errors),
    fault: fault ?? "none",
    isMixed: log.split("\n").some((line) => line.includes(upstream) && line.includes("--name=")),
    rate: Math.round(Number(/traffic before failure injection.*"qps": ([\d.]+)/.exec(log)?.[1] ?? 0)),
    errors,
  };
}
