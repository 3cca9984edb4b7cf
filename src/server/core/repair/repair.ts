// Data is replaced only during a start, before the member joins its cluster. A running member that finds a fault
// starts again. See docs/internals/decisions/0041-self-repair.md.
import type { Clock, DataCondition, Disk, Logger } from "../../../platform/base/index.ts";
import type { Backend, MigrationProgress } from "../../../store/backend/index.ts";
import { type MemberState, StateRecord } from "../../../store/datadir/state/index.ts";
import type { DataPosition } from "../../peer/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import { KeptBackends } from "../snapshots/kept-backends.ts";
import type { DataFault } from "./data-fault.ts";
import { type DataStatus, formatRemedy } from "./describe-decision.ts";
import type { Facts, Remedy } from "./facts.ts";
import { repairsMaxDefault, repairWindowMs } from "./limits.ts";
import type { RepairSources } from "./survey.ts";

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
  /** Opens or creates a backend that fails on a full disk, instead of waiting for space. */
  openOffline(path: string): Promise<Backend>;
  /** Called while a backend of an older format is read. */
  readonly onMigration?: (progress: MigrationProgress) => void;
  /** Called when a repair delays the start, and again whenever the repair reports its condition. */
  onDelay(condition: DataCondition): void;
}

export const intact: DataStatus = { state: "intact", detail: "", remedy: "" };

/** What a member's start and its later checks share: its record, and the condition of the data. */
export class Repair {
  readonly deps: RepairDeps;
  readonly record: StateRecord;
  readonly kept: KeptBackends;
  /** What the member reports to the others while its start waits. */
  position: DataPosition | undefined;
  /** Why the start could not replay the WAL. The running member does not restart to try that again. */
  replayFailure: string | undefined;
  /** The losses that the operator has accepted for this start. Members that still wait ask for them afterwards. */
  acceptedIndexes: readonly number[] = [];
  #status = intact;
  #action: Remedy | undefined;

  constructor(deps: RepairDeps) {
    this.deps = deps;
    this.record = new StateRecord(deps);
    this.kept = new KeptBackends(deps);
  }

  get condition(): DataCondition {
    const { paths } = this.kept;
    return { ...this.#integrity, ...(paths.length > 0 && { keptBackends: paths }) };
  }

  get #integrity(): DataCondition {
    const repairs = this.#recent;
    if (this.#status.state !== "intact" || repairs.length <= this.#repairsMax) return { ...this.#status, repairs };
    const detail = `the disk is probably failing, as it needed ${repairs.length} repairs in 7 days: ${repairs.at(-1)!.cause}`;
    const remedy = formatRemedy({ kind: "allow-repairs" }, { ...this.deps, others: [] });
    return { state: "failing-disk", detail, remedy, repairs };
  }

  /** The remedy of the condition. */
  get action(): Remedy | undefined {
    return this.#action;
  }

  get #recent(): MemberState["repairs"] {
    return listRecentRepairs(this.record.state, this.deps.clock);
  }

  get isIntact(): boolean {
    return this.#status.state === "intact";
  }

  /** Whether repairs are allowed. */
  get policy(): Pick<Facts, "isAutomatic" | "isDiskFailing"> {
    return { isAutomatic: this.deps.isAutomatic, isDiskFailing: this.#recent.length >= this.#repairsMax };
  }

  get #repairsMax(): number {
    return this.deps.repairsMax ?? repairsMaxDefault;
  }

  /** Sets the condition, and logs it if it has changed. */
  report({ action, ...status }: DataStatus): void {
    const before = this.#status;
    [this.#status, this.#action] = [status, action];
    if (before.state === status.state && before.detail === status.detail && before.remedy === status.remedy) return;
    const { logger } = this.deps;
    if (status.state === "intact") logger.info("the member's data is intact");
    else logger[status.remedy === "" ? "warn" : "error"]("the member's data is not intact", status);
  }

  /** Like `report`, for a member whose start is delayed. */
  delay(status: DataStatus): void {
    this.report(status);
    this.deps.onDelay(this.condition);
  }

  async count(cause: string): Promise<void> {
    this.deps.logger.warn("repaired the member's data", { cause });
    await this.record.addRepair(cause);
  }
}

/** This excludes repairs that a wrong clock dated far in the future. */
export function listRecentRepairs({ repairs }: MemberState, clock: Clock): MemberState["repairs"] {
  return repairs.filter(({ atMs }) => Math.abs(clock.wallMs() - atMs) < repairWindowMs);
}
