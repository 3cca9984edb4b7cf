// What `check perf` of upstream etcdctl prints, without the figures.

/**
 * The lines of the result, without the progress bar and the figures. PASS or FAIL depends on what else the machine
 * does, so it is not compared; for figures, use `npm run bench`.
 */
export function verdict(stdout: string): string[] {
  const lines = stdout
    .replace(/^[\s\S]*?(?=PASS:|FAIL:|Slowest request took too long)/, "")
    .trimEnd()
    .split("\n");
  return lines.map((line) =>
    line
      .replace(/\d+(\.\d+)?/g, "<n>")
      .replace(/^FAIL: Throughput too low:/, "PASS: Throughput is")
      .replace(/^Slowest request took too long:/, "PASS: Slowest request took")
      .replace(/^Stddev too high:/, "PASS: Stddev is")
      .replace(/^FAIL$/, "PASS"),
  );
}

export const perfResult: readonly string[] = [
  "PASS: Throughput is <n> writes/s",
  "PASS: Slowest request took <n>s",
  "PASS: Stddev is <n>s",
  "PASS",
];
