// Records workloads, two at a time, and checks the states that power cuts can leave.
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import type { Harness } from "./harness.ts";
import { endAllServers } from "./members/server.ts";
import { checkStates, type Failure } from "./states.ts";
import type { Workload } from "./workload.ts";

const atOnce = 2;
/** Failures of one workload that are reported in full. */
const failuresShownMax = 20;

export interface RunOptions {
  /** Determines everything except the timing of the servers. */
  readonly seed: number;
  /** Total over all workloads. */
  readonly states: number;
  /** A directory for the directories of failed states; without it none are kept. */
  readonly keep?: string | undefined;
}

export interface Report {
  readonly failures: number;
  readonly lines: readonly string[];
}

/** Reports each workload as soon as it is done. @throws {Error} If one cannot be recorded */
export async function runWorkloads(
  workloads: readonly Workload[],
  { seed, states, keep }: RunOptions,
  { laboratory: harness, onReport }: { laboratory: Harness; onReport(report: Report): void },
): Promise<void> {
  const waiting = [...workloads];
  const each = { seed, states: Math.ceil(states / workloads.length), keep };
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      onReport(await runWorkload(next, each, harness));
    }
  };
  try {
    await Promise.all(Array.from({ length: atOnce }, work));
  } catch (error) {
    await endAllServers();
    throw error;
  }
}

async function runWorkload(
  { name, record }: Workload,
  { seed, states, keep }: RunOptions,
  harness: Harness,
): Promise<Report> {
  const beganMs = performance.now();
  const random = new SeededRandom(seed);
  const scratch = join(harness.scratch, name);
  mkdirSync(scratch);
  const recording = await record({ ...harness, scratch, random });
  const failures = await checkStates(recording, { count: states, random, scratch, keep: keep && join(keep, name) });
  rmSync(scratch, { recursive: true });
  const seconds = Math.round((performance.now() - beganMs) / 1000);
  const result = failures.length === 0 ? "all right" : `${failures.length} WRONG`;
  return {
    failures: failures.length,
    lines: [
      `${name}: ${states} states in ${seconds} s, ${result}`,
      ...failures.slice(0, failuresShownMax).flatMap(linesOf),
    ],
  };
}

function linesOf({ state, cut, problems, kept }: Failure): string[] {
  return [
    `  state ${state}`,
    ...cut.map((disk, place) => `    disk ${place}: ${disk}`),
    ...problems.map((problem) => `    ${problem}`),
    ...(kept ? [`    kept in ${kept}`] : []),
  ];
}
