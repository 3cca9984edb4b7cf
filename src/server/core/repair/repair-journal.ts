// What a member remembers about repairs, as two JSON files in its `member` directory:
//
//   REPAIRING   a repair that has begun. Each start continues it, so the member never joins with half of its data.
//   REPAIRS     finished repairs, and whether the member has raised the CORRUPT alarm. Operators may delete it.
import { type Clock, type DataCondition, type Disk, writeFile } from "../../../platform/base/index.ts";
import type { DataFault } from "./data-fault.ts";
import { repairsKeptMax, repairWindowMs } from "./limits.ts";

export interface PendingRepair extends Omit<DataFault, "kind"> {
  /** The backend has yet to be moved aside. */
  readonly discardsBackend: boolean;
  /** If true, the new backend must be copied from a majority. Replaying the WAL could reproduce the divergence. */
  readonly isDiverged: boolean;
  readonly isLogLost: boolean;
  /** The member and cluster IDs in hex. They are saved here before the WAL, which normally stores them, is replaced. */
  readonly identity?: { readonly memberId: string; readonly clusterId: string } | undefined;
}

interface RepairHistory {
  readonly repairs: DataCondition["repairs"];
  readonly ownsAlarm: boolean;
}

interface JournalPlace {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly dir: string;
}

export class RepairJournal {
  readonly historyPath: string;
  readonly #pendingPath: string;
  readonly #place: JournalPlace;
  #pending: PendingRepair | undefined;
  #history: RepairHistory = { repairs: [], ownsAlarm: false };

  /** @throws {Error} if the record of an unfinished repair cannot be read */
  static async open(place: JournalPlace): Promise<RepairJournal> {
    const journal = new RepairJournal(place);
    journal.#pending = await journal.#read<PendingRepair>(journal.#pendingPath);
    // The history only limits repairs, so its loss must not prevent a start.
    const history = await journal.#read<RepairHistory>(journal.historyPath).catch(() => undefined);
    if (Array.isArray(history?.repairs)) journal.#history = history;
    return journal;
  }

  private constructor(place: JournalPlace) {
    this.#place = place;
    this.historyPath = `${place.dir}/REPAIRS`;
    this.#pendingPath = `${place.dir}/REPAIRING`;
  }

  get pending(): PendingRepair | undefined {
    return this.#pending;
  }

  /** The repairs within `repairWindowMs` of now. That excludes repairs that a wrong clock dated far in the future. */
  get recent(): DataCondition["repairs"] {
    const nowMs = this.#place.clock.wallMs();
    return this.#history.repairs.filter(({ atMs }) => Math.abs(nowMs - atMs) < repairWindowMs);
  }

  get ownsAlarm(): boolean {
    return this.#history.ownsAlarm;
  }

  /** Begins a repair, or adds a further fault to the pending one. */
  addFault({ kind, cause, peers }: DataFault): Promise<void> {
    const before = this.#pending;
    return this.update({
      cause: before?.cause ?? cause,
      peers: peers.length > 0 ? peers : (before?.peers ?? []),
      discardsBackend: before?.discardsBackend || kind === "damaged" || kind === "diverged",
      isDiverged: before?.isDiverged || kind === "diverged",
      isLogLost: before?.isLogLost || kind === "log",
    });
  }

  async update(changes: Partial<PendingRepair>): Promise<void> {
    const pending = { ...this.#pending!, ...changes };
    await this.#write(this.#pendingPath, pending);
    this.#pending = pending;
  }

  async clearPending(): Promise<void> {
    const { disk, dir } = this.#place;
    await disk.remove(this.#pendingPath);
    await disk.syncDirectory(dir);
    this.#pending = undefined;
  }

  addRepair(cause: string): Promise<void> {
    const repairs = [...this.recent, { atMs: this.#place.clock.wallMs(), cause }].slice(-repairsKeptMax);
    return this.#saveHistory({ repairs });
  }

  setOwnsAlarm(ownsAlarm: boolean): Promise<void> {
    return this.#saveHistory({ ownsAlarm });
  }

  /** Updates the history in memory first, so that the change takes effect even if the write fails. */
  #saveHistory(changes: Partial<RepairHistory>): Promise<void> {
    this.#history = { ...this.#history, ...changes };
    return this.#write(this.historyPath, this.#history);
  }

  #write(path: string, content: object): Promise<void> {
    return writeFile(this.#place.disk, path, Buffer.from(`${JSON.stringify(content)}\n`));
  }

  async #read<Content>(path: string): Promise<Content | undefined> {
    const { disk } = this.#place;
    if (!(await disk.exists(path))) return undefined;
    try {
      return JSON.parse((await disk.readFile(path)).toString()) as Content;
    } catch (cause) {
      throw new Error(`Cannot read ${path}, which describes an unfinished repair; replace the member`, { cause });
    }
  }
}
