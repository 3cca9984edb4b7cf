// `member/TERMS` keeps the raft log's `TermMark`s across restarts, for the entries that the WAL no longer supplies. It
// may be missing or outdated: a follower then has less evidence about this member's snapshots.
import { dirname } from "node:path";
import { type Disk, jsonMarker, MarkerFile, markerNames, SerialQueue } from "../../../platform/base/index.ts";
import { EntryType, type TermMark } from "../../../raft/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";

type StoredMarks = readonly (readonly [index: number, term: number, dataHex: string])[];

const format = jsonMarker<StoredMarks>((marks) =>
  marks.every(([index, term, data]) => [index, term].every(Number.isSafeInteger) && typeof data === "string"),
);

export class TermFile {
  readonly #file: MarkerFile<StoredMarks>;
  readonly #writes = new SerialQueue();
  #savedText = "";

  constructor(disk: Disk, dirs: MemberDirs) {
    this.#file = new MarkerFile(disk, `${dirname(dirs.snap)}/${markerNames.terms}`, format);
  }

  async read(): Promise<TermMark[]> {
    const stored = await this.#file.read();
    if (stored === undefined || stored === "damaged") return [];
    return stored.map(([index, term, hex]) => ({ index, term, type: EntryType.normal, data: Buffer.from(hex, "hex") }));
  }

  /** Call this before a snapshot becomes the start of the WAL. */
  save(marks: readonly TermMark[]): Promise<void> {
    const stored: StoredMarks = marks.map(({ index, term, data }) => [index, term, data.toString("hex")]);
    return this.#writes.run(async () => {
      if (`${stored}` === this.#savedText) return;
      await this.#file.write(stored);
      this.#savedText = `${stored}`;
    });
  }
}
