// Runs named steps, and keeps their results, so that a later run continues where an earlier one ended.
import { type Attempt, createFindings, type Findings, findVerdict, type StepRecords } from "./step-records.ts";
import { formatResult, timeStep } from "./steps.ts";

/** A step adds to the findings, and returns whether it passed. */
export type NamedSteps = Readonly<Record<string, (findings: Findings) => Promise<boolean>>>;

interface RecordedRun {
  readonly records: StepRecords;
  /** These steps run even if they have passed. If there are none, all steps run that have not passed. */
  readonly selected: readonly string[];
  /** Whether the sources are still those that the records are about. */
  readonly isUnchanged: () => boolean;
}

const hasPassed = (records: StepRecords, step: string): boolean => records.read(step).at(-1)?.isPassed === true;

/** @throws {Error} If the sources change; the step during which they did is not recorded. */
export async function runRecorded(steps: NamedSteps, { records, selected, isUnchanged }: RecordedRun): Promise<void> {
  const names = selected.length > 0 ? selected : Object.keys(steps).filter((name) => !hasPassed(records, name));
  for (const name of names) {
    const findings = createFindings();
    const result = await timeStep(name, () => steps[name]!(findings));
    if (!isUnchanged()) throw new Error(`Cannot record the step ${name}: the sources changed while it ran`);
    records.add(name, { ...result, ...findings });
  }
}

function formatFindings({ cached = {}, flaky = [] }: Partial<Attempt> = {}): string {
  const origins = Object.entries(cached).map(([commit, checks]) => `${checks.length} from ${commit}`);
  const notes = [
    origins.length > 0 && `cached: ${origins.join(", ")}`,
    flaky.length > 0 && `flaky: ${flaky.join(", ")}`,
  ];
  return notes.flatMap((note) => (note ? [`; ${note}`] : [])).join("");
}

/** Judges the selected steps, or else the whole tier. Once every step has a result, each test must have run in one. */
export function judgeRecorded(
  steps: NamedSteps,
  { records, selected }: Omit<RecordedRun, "isUnchanged">,
): { isPassed: boolean; lines: string[] } {
  const names = Object.keys(steps);
  const lines = names.map((name) => {
    const attempts = records.read(name);
    const last = attempts.at(-1);
    return formatResult({ name, verdict: findVerdict(attempts), seconds: last?.seconds ?? 0 }) + formatFindings(last);
  });
  const latest = names.flatMap((name) => records.read(name).at(-1)?.tests ?? []);
  const ran = new Set(latest.flatMap((tests) => tests.ran));
  const skipped = new Set(latest.length === names.length ? latest.flatMap((tests) => tests.skipped) : []);
  const neverRun = [...skipped.difference(ran)];
  lines.push(...latest.flatMap((tests) => tests.failed).map((name) => `FAILED  ${name}`));
  lines.push(...neverRun.map((name) => `FAILED  skipped in every step: ${name}`));
  const isPassed = (selected.length > 0 ? selected : names).every((name) => hasPassed(records, name));
  return { isPassed: isPassed && neverRun.length === 0, lines };
}
