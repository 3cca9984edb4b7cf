// A member's state is one record, with one rule for damage: an intact copy suffices, and without one the member does
// not start. An operator withdraws a part of it by deleting a file: CONFLICT ends a conflict, and REPAIRS allows
// further repairs.
import { dirname } from "node:path";
import {
  type Clock,
  type Disk,
  emptyMarker,
  isDiskFull,
  type Logger,
  MarkerFile,
  markerNames,
  SerialQueue,
} from "../../../platform/base/index.ts";
import { MemberLayout, type MemberPaths, RecordFile, separateWalDir } from "../layout/index.ts";
import {
  DamagedJournalError,
  type ExchangePlace,
  finishExchange,
  guardState,
  repaired,
  writeExchange,
} from "./exchange.ts";
import {
  emptyState,
  isBinding,
  isEmpty,
  type MemberState,
  type OwnAlarm,
  type Pending,
  repairsKeptMax,
} from "./member-state.ts";
import { mergeOldMarkers, removeOldMarkers, writeRepairsNotice } from "./old-markers.ts";

interface RecordPlace {
  readonly disk: Disk;
  readonly clock: Pick<Clock, "wallMs">;
  readonly dirs: Pick<MemberPaths, "wal" | "snap">;
  readonly logger?: Logger;
}

/** The replacements are durable in the subdirectories `repaired`: a backend, a WAL with its snapshot, or both. */
interface StagedRepair extends Pick<Pending, "cause" | "peers"> {
  readonly discardsBackend: boolean;
  readonly isLogLost: boolean;
  /** The old files have been moved aside already. */
  readonly install?: "out" | "in";
}

export class StateRecord {
  /** The `member` directory. */
  readonly dir: string;
  state: MemberState = emptyState;
  /** Set if the state is unknown. */
  damage: string | undefined;
  readonly #place: RecordPlace & ExchangePlace;
  readonly #writes = new SerialQueue();
  /** The state is only in the markers of an earlier release. */
  #isUnconverted = false;

  constructor({ disk, clock, dirs, logger }: RecordPlace) {
    this.dir = dirname(dirs.snap);
    this.#place = { disk, clock, dirs, dataDir: dirname(this.dir), walDir: dirs.wal, ...(logger && { logger }) };
  }

  /** Changes nothing on disk. @returns the REPAIRING of an earlier release, if it is damaged or being installed */
  async read(): Promise<StagedRepair | "damaged" | undefined> {
    const { disk } = this.#place;
    const file = this.#fileIn(this.dir);
    const recorded = await file.read();
    const found = recorded === "damaged" ? file.path : await mergeOldMarkers(recorded, { disk, dir: this.dir });
    this.damage = typeof found === "string" ? `${found} is damaged` : undefined;
    if (typeof found === "string") return undefined;
    let { state } = found;
    if (state.pending?.kind === "conflict" && !(await this.#conflict.exists()))
      state = { ...state, pending: undefined };
    if (!(await this.#hasRepairsFile())) state = { ...state, repairs: [] };
    this.state = state;
    this.#isUnconverted = recorded === undefined && !isEmpty(state);
    return found.repair === "damaged" || found.repair?.install !== undefined ? found.repair : undefined;
  }

  /** Finishes an exchange, reads the state, and stores it again if a copy is damaged or out of date. */
  async load(): Promise<void> {
    try {
      await finishExchange(this.#place);
    } catch (error) {
      if (!(error instanceof DamagedJournalError)) throw error;
      this.damage = error.message;
      return;
    }
    const installing = await this.read();
    // The error may be transient, so that file stays until a repair has replaced what it describes.
    if (installing === "damaged") return;
    if (installing !== undefined) return this.install(installing, this.state.rebuilt);
    if (this.damage === undefined && !this.#isUnconverted && (await this.#place.disk.exists(this.dir)))
      await this.#save();
  }

  /** Call this once the start goes ahead. Until then, the earlier release can still use its markers. */
  async convert(): Promise<void> {
    if (this.#isUnconverted) await this.#save();
  }

  /** A full disk must not prevent a start. The same files give the same state next time. */
  async #save(): Promise<void> {
    await this.update({}).catch((error: unknown) => (isDiskFull(error) ? undefined : Promise.reject(error)));
  }

  /** The change takes effect at once, and is durable when this resolves. */
  update(changes: Partial<MemberState>): Promise<void> {
    this.state = { ...this.state, ...changes };
    return this.#writes.run(async () => {
      const { state } = this;
      if (isBinding(state)) await guardState(this.#place, true);
      await this.#fileIn(this.dir).write(isEmpty(state) ? undefined : state);
      await removeOldMarkers(this.#place.disk, this.dir, state);
      if (!isBinding(state)) await guardState(this.#place, false);
    });
  }

  /** Resolves when all changes have been written, or have failed. */
  flush(): Promise<void> {
    return this.#writes.run(async () => undefined);
  }

  async setPending(pending: Pending): Promise<void> {
    if (pending.kind === "conflict") await this.#conflict.write(true);
    if (this.damage === undefined) await this.update({ pending });
  }

  /** Chooses this member's history, as an operator does. */
  async endConflict(): Promise<void> {
    await this.#conflict.remove();
    await this.load();
  }

  ownsAlarm(alarm: OwnAlarm): boolean {
    return this.state.ownAlarms.includes(alarm);
  }

  setOwnAlarm(alarm: OwnAlarm, isOwn: boolean): Promise<void> {
    const others = this.state.ownAlarms.filter((one) => one !== alarm);
    return this.update({ ownAlarms: isOwn ? [...others, alarm] : others });
  }

  /** Counts a repair that needs no exchange. */
  async addRepair(cause: string): Promise<void> {
    await this.update({ repairs: await this.#listRepairsWith(cause) });
  }

  /** Puts the replacements into use. The state that describes them is part of the same exchange. */
  async install(repair: StagedRepair, rebuilt: MemberState["rebuilt"]): Promise<void> {
    const { cause, peers, discardsBackend, isLogLost, install } = repair;
    const walDir = separateWalDir(this.#place);
    const log = ["snap", walDir === "" ? "wal" : "wal-dir"] as const;
    const parts = ["member" as const, ...(discardsBackend ? ["store" as const] : []), ...(isLogLost ? log : [])];
    await new MemberLayout(this.#place, parts).create(repaired);
    const repairs = await this.#listRepairsWith(cause);
    const pending = { kind: "repaired", cause, peers } as const;
    await this.#fileIn(`${this.dir}/${repaired}`).write({ ...this.state, pending, rebuilt, repairs });
    // An earlier release that has begun to move the files has used the label "damaged".
    const keep = install === undefined ? this.#chooseLabel() : install === "out" ? "damaged" : undefined;
    await writeExchange(this.#place, { parts, walDir, keep, use: repaired, cause });
    await this.load();
  }

  /**
   * The next repair deletes what is labelled "damaged". A diverged backend may have the only copy of writes that a
   * reverted majority has lost, so it gets a label of its own, and only an operator deletes it.
   */
  #chooseLabel(): string {
    const { pending } = this.state;
    const isDiverged = pending !== undefined && "backend" in pending && pending.backend === "diverged";
    return isDiverged ? `kept-diverged-${Math.floor(this.#place.clock.wallMs())}` : "damaged";
  }

  async #listRepairsWith(cause: string): Promise<MemberState["repairs"]> {
    const { disk, clock } = this.#place;
    if (!(await this.#hasRepairsFile())) await writeRepairsNotice(disk, this.dir, []);
    return [...this.state.repairs, { atMs: clock.wallMs(), cause }].slice(-repairsKeptMax);
  }

  #hasRepairsFile(): Promise<boolean> {
    return this.#place.disk.exists(`${this.dir}/${markerNames.repairs}`);
  }

  get #conflict(): MarkerFile<true> {
    return new MarkerFile(this.#place.disk, `${this.dir}/${markerNames.conflict}`, emptyMarker);
  }

  #fileIn(dir: string): RecordFile<MemberState> {
    const isValid = ({ ownAlarms, repairs }: MemberState): boolean =>
      Array.isArray(ownAlarms) && Array.isArray(repairs);
    return new RecordFile(this.#place.disk, `${dir}/${markerNames.state}`, isValid);
  }
}
