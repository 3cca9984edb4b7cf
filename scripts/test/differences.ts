// Compares the failures of the previous release's tests with the list of intended differences.
import type { Difference } from "../../test/previous-release/differences.ts";
import type { FileResult } from "./run-file.ts";
import { createFindings } from "./step-records.ts";

export type Outcome = Pick<FileResult, "file" | "isPassed" | "tests" | "output">;

/** The file passes if exactly its listed tests have failed. A test also fails if one of its subtests does. */
export function applyDifferences<Result extends Outcome>(result: Result, differences: readonly Difference[]): Result {
  const { tests, output } = result;
  const formatName = ({ file, test }: Difference): string => `${file}: ${test}`;
  const listed = differences.filter(({ file }) => file === result.file);
  const seen = listed.filter((one) => tests.failed.includes(formatName(one)) && output.includes(one.output));
  const isExplained = (name: string): boolean => seen.some((one) => `${formatName(one)} > `.startsWith(`${name} > `));
  const failed = [
    ...tests.failed.filter((name) => !isExplained(name)),
    ...listed.filter((one) => !seen.includes(one)).map((one) => `${formatName(one)} (does not fail as listed)`),
  ];
  return { ...result, isPassed: failed.length === 0, tests: { ...tests, failed } };
}

/** Reads the outputs of runs of scripts/test-appliance. A check counts as a subtest of its section. */
export function parseSections(file: string, outputs: readonly string[]): Outcome {
  const { tests } = createFindings();
  for (const output of outputs) {
    let section = "";
    for (const line of output.split("\n")) {
      section = /^== (\S+) ==$/.exec(line)?.[1] ?? section;
      const [, verdict, check] = /^(ok|FAILED) +(.+)/.exec(line) ?? [];
      if (verdict !== undefined) tests.ran.push(`${file}: ${section} > ${check}`);
      if (verdict === "FAILED") tests.failed.push(`${file}: ${section} > ${check}`);
    }
    const summary = /^(?:all \d+ sections passed|failed: (.+)\. One alone: .*)$/m.exec(output);
    const failed = summary === null ? ["the run ended before its summary"] : (summary[1]?.split(" ") ?? []);
    tests.failed.push(...failed.map((name) => `${file}: ${name}`));
  }
  return { file, isPassed: tests.failed.length === 0, tests, output: outputs.join("") };
}
