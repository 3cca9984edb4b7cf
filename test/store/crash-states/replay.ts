// Replays one recorded directory from its first operation to its last.
import type { Random } from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { differences } from "./file-system/differences.ts";
import { type Mode, outcomeOf } from "./file-system/outcomes.ts";
import { RecordedFiles, type Tree } from "./file-system/recorded-files.ts";
import type { RecordedDirectory } from "./recorder/recorder.ts";
import type { FileOperation, WriteOperation } from "./recorder/trace.ts";

export class Replay {
  readonly operations: readonly FileOperation[];
  readonly #files: RecordedFiles;
  readonly #path: string;
  #done = 0;
  #cutMs = 0;

  constructor(directory: RecordedDirectory) {
    this.#path = directory.path;
    this.operations = directory.operations();
    this.#files = new RecordedFiles(directory);
  }

  /** When the operation at this index began; infinity after the last one. */
  beginningOf(place: number): number {
    return this.operations[place]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  /** When the first operation after this moment began. */
  nextBeginning(afterMs: number): number {
    return this.beginningOf(this.operations.findIndex(({ atMs }) => atMs > afterMs));
  }

  /** Only forwards. */
  goTo(cutMs: number): void {
    this.#cutMs = cutMs;
    while (this.beginningOf(this.#done) < cutMs && this.#done < this.operations.length) {
      this.#files.apply(this.operations[this.#done++]!);
    }
  }

  /** The operation interrupted by the cut. */
  get next(): FileOperation | undefined {
    return this.operations[this.#done];
  }

  afterCut(mode: Mode, random: Random): Tree {
    return this.#files.afterCut(outcomeOf(mode, this.#files.journal, random), this.#underWay);
  }

  /** @throws {Error} If the directory finally differs from what was recorded: its states would then mean nothing */
  finish(): void {
    this.goTo(Number.POSITIVE_INFINITY);
    const outcome = outcomeOf("everything", this.#files.journal, new SeededRandom(0));
    const unrecorded = differences(this.#files.afterCut(outcome), this.#path);
    if (unrecorded.length > 0) throw new Error(`The recording is incomplete for ${unrecorded.join(", ")}`);
  }

  /** If several directories are cut at once, the next operation of the others has not begun. */
  get #underWay(): WriteOperation | undefined {
    const { next } = this;
    const isWrite = next?.kind === "write" || next?.kind === "durable-write";
    return isWrite && next.atMs === this.#cutMs ? next : undefined;
  }
}
