// What a member remembers about repairs, as marker files in its `member` directory:
//
//   REPAIRING              a fault that no inspection would find again, or an exchange of files that has begun
//   REPAIRS                the recent repairs, and what they have left to do. Operators may delete it.
//   WAL-REBUILT-<term>     the WAL was rewritten in this term, and may have lacked acknowledged entries. The term is
//                          in the name, because damage to the content or a deleted REPAIRS must not erase that doubt.
//   RAISE-REVISION-<term>  a loss was accepted in this term, so the next leader must raise the revision.
//   ACCEPT-LOSS-<index>    an operator's consent to lose the entries after this index. The next start removes it.
import { dirname } from "node:path";
import {
  type Clock,
  type DataCondition,
  type Disk,
  emptyMarker,
  jsonMarker,
  MarkerFile,
  markerNames,
  SerialQueue,
} from "../../../platform/base/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import type { DataFault } from "./data-fault.ts";
import { repairsKeptMax, repairWindowMs } from "./limits.ts";

export interface PendingRepair extends Pick<DataFault, "cause" | "peers"> {
  /** The backend must not be used. */
  readonly discardsBackend: boolean;
  /** The new backend must be copied from a majority. */
  readonly isDiverged: boolean;
  /** The WAL must not be used. */
  readonly isLogLost: boolean;
  /** The member and cluster IDs in hex, while the WAL that stores them is being replaced. */
  readonly identity?: { readonly memberId: string; readonly clusterId: string } | undefined;
  /** The replacements are complete. The old files are being moved out, or the new ones in. */
  readonly install?: "out" | "in";
}

interface RepairHistory {
  readonly repairs: DataCondition["repairs"];
  /** Whether the member itself has raised its CORRUPT alarm. */
  readonly ownsAlarm: boolean;
  /** The term of WAL-REBUILT, in data of releases up to 1.3. It is only read. */
  readonly incompleteInTerm?: number;
}

interface JournalPlace {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly dirs: MemberDirs;
}

export const historyPath = ({ snap }: MemberDirs): string => `${dirname(snap)}/${markerNames.repairs}`;
export const consentPath = ({ snap }: MemberDirs, index: number): string =>
  `${dirname(snap)}/${markerNames.acceptLoss}${index}`;

const noHistory: RepairHistory = { repairs: [], ownsAlarm: false };

export class RepairJournal {
  readonly #place: JournalPlace;
  readonly #pendingFile: MarkerFile<PendingRepair>;
  readonly #historyFile: MarkerFile<RepairHistory>;
  readonly #historyWrites = new SerialQueue();
  #pending: PendingRepair | "damaged" | undefined;
  #history = noHistory;
  #rebuiltTerms: readonly number[] = [];
  #lossTerms: readonly number[] = [];
  #acceptedIndexes: readonly number[] = [];

  constructor(place: JournalPlace) {
    const { disk, dirs } = place;
    this.#place = place;
    const pendingFormat = jsonMarker<PendingRepair>(
      ({ peers, discardsBackend, isDiverged, isLogLost, install }) =>
        Array.isArray(peers) &&
        [undefined, "out", "in"].includes(install) &&
        [discardsBackend, isDiverged, isLogLost].every((flag) => typeof flag === "boolean"),
    );
    this.#pendingFile = new MarkerFile(disk, `${dirname(dirs.snap)}/${markerNames.repairing}`, pendingFormat);
    this.#historyFile = new MarkerFile(
      disk,
      historyPath(dirs),
      jsonMarker<RepairHistory>(({ repairs, ownsAlarm }) => Array.isArray(repairs) && typeof ownsAlarm === "boolean"),
    );
  }

  /** Reads the files. For one that is damaged, it assumes what is safest. */
  async load(): Promise<void> {
    this.#pending = await this.#pendingFile.read();
    const history = await this.#historyFile.read();
    this.#history = history === "damaged" ? { ...noHistory, ownsAlarm: true } : (history ?? noHistory);
    await this.loadNames();
  }

  get pending(): PendingRepair | undefined {
    if (this.#pending !== "damaged") return this.#pending;
    const cause = `${this.#pendingFile.path} is damaged`;
    return { cause, peers: [], discardsBackend: true, isDiverged: false, isLogLost: true };
  }

  get isDamaged(): boolean {
    return this.#pending === "damaged";
  }

  async setPending(pending: PendingRepair | undefined): Promise<void> {
    await (pending === undefined ? this.#pendingFile.remove() : this.#pendingFile.write(pending));
    this.#pending = pending;
  }

  /** The repairs within `repairWindowMs` of now. That excludes repairs that a wrong clock dated far in the future. */
  get recent(): DataCondition["repairs"] {
    const nowMs = this.#place.clock.wallMs();
    return this.#history.repairs.filter(({ atMs }) => Math.abs(nowMs - atMs) < repairWindowMs);
  }

  get ownsAlarm(): boolean {
    return this.#history.ownsAlarm;
  }

  /** A log is complete again once it has an entry from a leader that was elected after it was rewritten. */
  mayLackEntries(lastTerm: number): boolean {
    return lastTerm < Math.max(this.#history.incompleteInTerm ?? 0, ...this.#rebuiltTerms);
  }

  /** Records that the WAL is being rewritten in this term, and may lack acknowledged entries. */
  async markIncomplete(term: number): Promise<void> {
    await this.#replaceTerms(markerNames.walRebuilt, this.#rebuiltTerms, term);
    this.#rebuiltTerms = [term];
  }

  /** See `RaftOptions.lossTerm`. */
  get lossTerm(): number {
    return Math.max(0, ...this.#lossTerms);
  }

  async markLoss(term: number): Promise<void> {
    await this.#replaceTerms(markerNames.raiseRevision, this.#lossTerms, term);
    this.#lossTerms = [term];
  }

  async #replaceTerms(prefix: string, earlier: readonly number[], term: number): Promise<void> {
    const { disk, dirs } = this.#place;
    const markerOf = (one: number): MarkerFile<true> =>
      new MarkerFile(disk, `${dirname(dirs.snap)}/${prefix}${one}`, emptyMarker);
    await markerOf(term).write(true);
    for (const one of earlier) if (one !== term) await markerOf(one).remove();
  }

  addRepair(cause: string): Promise<void> {
    const repairs = [...this.#history.repairs, { atMs: this.#place.clock.wallMs(), cause }].slice(-repairsKeptMax);
    return this.saveHistory({ repairs });
  }

  /** Updates the history in memory first, so that the change takes effect even if the write fails. */
  saveHistory(changes: Partial<RepairHistory>): Promise<void> {
    this.#history = { ...this.#history, ...changes };
    return this.#historyWrites.run(() => this.#historyFile.write(this.#history));
  }

  /** The indexes in the operator's files. They outlast the files, for the members that still wait. */
  get acceptedIndexes(): readonly number[] {
    return this.#acceptedIndexes;
  }

  /** Reads the markers whose names are their content. */
  async loadNames(): Promise<void> {
    const { disk, dirs } = this.#place;
    const dir = dirname(dirs.snap);
    const entries = (await disk.exists(dir)) ? await disk.readDirectory(dir) : [];
    const listNumbers = (prefix: string): number[] =>
      entries.flatMap(({ name }) => new RegExp(`^${prefix}([1-9]\\d{0,14})$`).exec(name)?.[1] ?? []).map(Number);
    this.#acceptedIndexes = listNumbers(markerNames.acceptLoss);
    this.#rebuiltTerms = listNumbers(markerNames.walRebuilt);
    this.#lossTerms = listNumbers(markerNames.raiseRevision);
  }

  /** Ends what applies to one start only. */
  async finish(): Promise<void> {
    const { disk, dirs } = this.#place;
    for (const index of this.#acceptedIndexes)
      await new MarkerFile(disk, consentPath(dirs, index), emptyMarker).remove();
    await this.setPending(undefined);
  }
}
