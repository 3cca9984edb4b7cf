// Data is replaced only during a start, before the member joins its cluster. A running member that finds a fault
// starts again. See docs/decisions/0041-self-repair.md.
import { dirname } from "node:path";
import type { Clock, DataCondition, Disk, Logger } from "../../../platform/base/index.ts";
import { type Backend, isDamage, moveAside, removeAside } from "../../../store/backend/index.ts";
import { removeLogAside } from "../../../store/wal/index.ts";
import type { DataQuery, DataResponse } from "../../peer/index.ts";
import type { MemberDirs, MemberIdentity, MemberPlace } from "../options/member-deps.ts";
import { type DataFault, describeDamage, formatReplaceRemedy } from "./data-fault.ts";
import { repairsMaxDefault, retryMsMin, startRetryMsMax } from "./limits.ts";
import { RepairJournal } from "./repair-journal.ts";

/** The other members, which are reached without raft. */
export interface RepairSources {
  /** Requests a member's data report. It never rejects: a failed request yields "silent". */
  inspect(peerUrls: readonly string[], query: DataQuery): Promise<DataResponse>;
  /** The complete store of another member, as a bbolt file. Rejects if it is incomplete. */
  fetch(own: MemberIdentity, from: MemberPlace): AsyncIterable<Buffer>;
}

interface RepairDeps {
  /** The member's name. */
  readonly name: string;
  /** `--auto-repair` */
  readonly isAutomatic: boolean;
  /** The value of `--data-check-interval`. 0 disables the background checks. */
  readonly checkIntervalMs: number;
  /** @default 3 */
  readonly repairsMax?: number;
  /** The fault that made the previous process restart, if any. */
  readonly fault: DataFault | undefined;
  readonly dirs: MemberDirs;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly sources: RepairSources;
  /** Opens the backend in `dirs.store`, or creates it. */
  openBackend(): Promise<Backend>;
  /** Called when a repair delays the start, and again whenever the repair reports its condition. */
  onDelay(condition: DataCondition): void;
}

export type DataStatus = Omit<DataCondition, "repairs">;

export const intact: DataStatus = { state: "intact", detail: "", remedy: "" };

/** The condition of a member's data, and the steps that all repairs share. */
export class Repair {
  readonly deps: RepairDeps;
  readonly journal: RepairJournal;
  #status = intact;

  /** Never resolves if a repair is pending, but not allowed. */
  static async open(deps: RepairDeps): Promise<Repair> {
    const repair = new Repair(deps, await RepairJournal.open({ ...deps, dir: dirname(deps.dirs.snap) }));
    if (deps.fault !== undefined) await repair.begin(deps.fault);
    else if (repair.journal.pending !== undefined) await repair.#holdUnlessAllowed();
    return repair;
  }

  private constructor(deps: RepairDeps, journal: RepairJournal) {
    this.deps = deps;
    this.journal = journal;
  }

  get condition(): DataCondition {
    const repairs = this.journal.recent;
    const isFailing = this.#status.state === "intact" && repairs.length > this.#repairsMax;
    return { ...(isFailing ? this.#describeFailingDisk(repairs.at(-1)!.cause) : this.#status), repairs };
  }

  get #replaceRemedy(): string {
    return formatReplaceRemedy(this.deps.name, this.journal.pending?.peers ?? []);
  }

  get #repairsMax(): number {
    return this.deps.repairsMax ?? repairsMaxDefault;
  }

  /** Sets the condition, and logs it if it has changed. */
  report(status: DataStatus): void {
    const before = this.#status;
    this.#status = status;
    if (before.state === status.state && before.detail === status.detail && before.remedy === status.remedy) return;
    const { logger } = this.deps;
    if (status.state === "intact") logger.info("the member's data is intact");
    else logger[status.remedy === "" ? "warn" : "error"]("the member's data is not intact", status);
  }

  /** Records a fault durably. Never resolves if it must not be repaired. */
  async begin(fault: DataFault): Promise<void> {
    const { disk, dirs } = this.deps;
    // Remove the damaged files that the previous repair moved aside, so that they do not accumulate.
    if (this.journal.pending === undefined && fault.kind !== "behind") {
      await removeAside(disk, dirs.store);
      await removeLogAside(disk, dirs);
    }
    await this.journal.addFault(fault);
    await this.#holdUnlessAllowed();
  }

  /**
   * Blocks forever if the pending repair is not allowed. The process keeps running instead of exiting, so that doctor
   * and Prometheus can query the reason.
   */
  async #holdUnlessAllowed(): Promise<void> {
    const { cause, isDiverged } = this.journal.pending!;
    if (this.journal.recent.length >= this.#repairsMax) {
      this.#delay(this.#describeFailingDisk(cause));
    } else if (isDiverged && !this.deps.isAutomatic) {
      const remedy = "set ETCD_AUTO_REPAIR=true, and run: systemctl restart etcd";
      this.#delay({ state: "diverged", detail: cause, remedy });
    } else {
      this.#delay({ state: "repairing", detail: `repairing its data: ${cause}`, remedy: "" });
      return;
    }
    await new Promise<never>(() => undefined);
  }

  #describeFailingDisk(cause: string): DataStatus {
    const { recent, historyPath } = this.journal;
    return {
      state: "failing-disk",
      detail: `the disk is probably failing, as it needed ${recent.length} repairs in 7 days: ${cause}`,
      remedy: `change the disk and ${this.#replaceRemedy}; or allow further repairs: rm ${historyPath} && systemctl restart etcd`,
    };
  }

  #delay(status: DataStatus): void {
    this.report(status);
    this.deps.onDelay(this.condition);
  }

  /** Reports what the pending repair lacks, and pauses before its next attempt. */
  waitFor(what: string, attempt: number): Promise<void> {
    const { clock } = this.deps;
    const remedy = attempt < 3 ? "" : `start the other members, or ${this.#replaceRemedy}`;
    this.#delay({ state: "repairing", detail: `its repair waits for ${what}: ${this.journal.pending!.cause}`, remedy });
    return new Promise((resolve) => clock.after(Math.min(retryMsMin * 2 ** attempt, startRetryMsMax), resolve));
  }

  /** Opens the backend. One that cannot be used is moved aside, and an empty one takes its place. */
  async openBackend(): Promise<Backend> {
    if (this.journal.pending?.discardsBackend) return this.#replaceBackend();
    try {
      return await this.deps.openBackend();
    } catch (error) {
      if (!isDamage(error)) throw error;
      return this.discardBackend(error);
    }
  }

  /** Replaces the closed backend, which has failed with this error, by an empty one. */
  async discardBackend(error: unknown): Promise<Backend> {
    await this.begin({ kind: "damaged", cause: describeDamage(error), peers: [] });
    return this.#replaceBackend();
  }

  async #replaceBackend(): Promise<Backend> {
    const { disk, dirs, logger } = this.deps;
    if (await disk.exists(dirs.store)) {
      logger.warn("moved the damaged store aside", { path: await moveAside(disk, dirs.store) });
    }
    await this.journal.update({ discardsBackend: false });
    return this.deps.openBackend();
  }

  /** Completes the pending repair, if any. Call it once the WAL and the backend are usable and consistent. */
  async finish(): Promise<void> {
    const { pending } = this.journal;
    if (pending === undefined) return;
    await this.journal.clearPending();
    await this.count(pending.cause);
    this.report(intact);
  }

  async count(cause: string): Promise<void> {
    this.deps.logger.warn("repaired the member's data", { cause });
    await this.journal.addRepair(cause);
  }
}
