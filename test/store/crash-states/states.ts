// Cuts the power of a recorded workload many times, and checks each resulting state.
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { chooseCut } from "./choose-cut.ts";
import { type Mode, modes } from "./file-system/outcomes.ts";
import { writeTree } from "./file-system/write-tree.ts";
import type { FileOperation } from "./recorder/trace.ts";
import { Replay } from "./replay.ts";
import type { Recording } from "./workload.ts";

/** Cuts right after one of the recording's `moments`, if it has any. */
const atOncePercent = 25;

export interface Failure {
  /** Its number within the workload. */
  readonly state: number;
  /** For each directory: the disk mode, and the operation that the cut interrupted. */
  readonly cut: readonly string[];
  readonly problems: readonly string[];
  /**
   * Where the directories are kept, if at all: as the check found them, and in `checked` as it left them, with logs.
   */
  readonly kept: string | undefined;
}

export interface StatesOptions {
  readonly count: number;
  readonly random: Random;
  /** Where the states are created, one after another. */
  readonly scratch: string;
  /** Where failed states are created again for inspection. */
  readonly keep: string | undefined;
}

/** Checks `count` states, in the order of their cuts. */
export async function checkStates(
  recording: Recording,
  { count, random, scratch, keep }: StatesOptions,
): Promise<Failure[]> {
  const replays = recording.directories.map((directory) => new Replay(directory));
  const failures: Failure[] = [];
  for (const [state, cutMs] of cutsOf(replays, { ...recording, count, random }).entries()) {
    for (const replay of replays) replay.goTo(cutMs);
    const disks = replays.map(() => modes[random.below(modes.length)]!);
    const seed = random.below(2 ** 31);
    const writeTo = (directory: string): string[] => writeDisks(replays, { disks, seed, directory });
    const found = join(scratch, "found");
    const problems = await recording.check(writeTo(found), cutMs);
    if (problems.length === 0) {
      rmSync(found, { recursive: true });
      continue;
    }
    const cut = replays.map(({ next }, place) => `${disks[place]} before ${textOf(next)}`);
    const kept = keep && join(keep, `${state}`);
    if (kept) {
      writeTo(kept);
      cpSync(found, join(kept, "checked"), { recursive: true });
      writeFileSync(join(kept, "complaints"), `${[...cut, ...problems].join("\n")}\n`);
    }
    rmSync(found, { recursive: true });
    failures.push({ state, cut, problems, kept });
  }
  for (const replay of replays) replay.finish();
  return failures;
}

/** The cuts are shared out among the directories, but each one hits all of them. */
function cutsOf(
  replays: readonly Replay[],
  { moments = [], count, random }: Pick<Recording, "moments"> & Pick<StatesOptions, "count" | "random">,
): number[] {
  const used = replays.filter(({ operations }) => operations.length > 0);
  const cuts = Array.from({ length: count }, (_, state) => {
    const replay = used[state % used.length]!;
    const isAtOnce = moments.length > 0 && random.below(100) < atOncePercent;
    if (isAtOnce) return replay.nextBeginning(moments[random.below(moments.length)]!);
    // Adopted files were there before the recording, so no cut interrupts their creation.
    const recorded = replay.operations.filter(({ atMs }) => atMs > 0);
    return recorded[chooseCut(recorded, random)]?.atMs ?? Number.POSITIVE_INFINITY;
  });
  return cuts.sort((a, b) => a - b);
}

/** The same seed gives the same result. */
function writeDisks(
  replays: readonly Replay[],
  { disks, seed, directory }: { disks: readonly Mode[]; seed: number; directory: string },
): string[] {
  const random = new SeededRandom(seed);
  mkdirSync(directory, { recursive: true });
  return replays.map((replay, place) => {
    const path = join(directory, `${place}`);
    writeTree(replay.afterCut(disks[place]!, random), path);
    return path;
  });
}

function textOf(operation: FileOperation | undefined): string {
  if (operation === undefined) return "the end";
  const { atMs, ...facts } = operation;
  const shown = Object.entries(facts).filter(([, value]) => !Buffer.isBuffer(value));
  const texts = shown.map(([name, value]) => (name === "kind" ? value : `${name}=${value}`));
  return texts.join(" ").replaceAll(/=\/\S+\/files\//g, "=");
}
