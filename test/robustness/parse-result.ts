// Reads the verbose log of one run of upstream's suite.

export interface RunResult {
  /**
   * - "too slow": the only complaint is that the traffic was below the suite's minimum rate, so the run proves nothing.
   * - "skipped": no fault was injected.
   */
  readonly verdict: "passed" | "failed" | "too slow" | "skipped";
  readonly fault: string;
  readonly isMixed: boolean;
  /** Successful requests per second before the fault. */
  readonly rate: number;
  readonly errors: readonly string[];
}

/** @param options.upstream - The path of upstream's etcd. */
export function parseResult(log: string, { isSuccess, upstream }: { isSuccess: boolean; upstream: string }): RunResult {
  const fault = /Triggering failpoint\s+\{"failpoint": "(\w+)"/.exec(log)?.[1];
  // Go marks no line as an error. These are the places where the suite reports one.
  const errors = [...log.matchAll(/^\s*(?:(?:main_test|traffic)\.go:\d+|Error|panic):[ \t]+(\S.*)/gm)].map(
    ([, text]) => text!,
  );
  const isSlow = errors.length === 1 && errors[0]!.startsWith("Requiring minimal");
  const good = fault === undefined ? "skipped" : "passed";
  return {
    verdict: isSuccess ? good : isSlow ? "too slow" : "failed",
    fault: fault ?? "none",
    isMixed: log.split("\n").some((line) => line.includes(upstream) && line.includes("--name=")),
    rate: Math.round(Number(/traffic before failure injection.*"qps": ([\d.]+)/.exec(log)?.[1] ?? 0)),
    errors,
  };
}
