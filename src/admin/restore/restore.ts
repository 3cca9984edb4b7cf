// Restores this machine's member in two steps: `planRestore` changes nothing, and `executeRestore` replaces the data.
import { basename } from "node:path";
import type { ClientOptions } from "../../client/light/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { RestoredPoint } from "../../store/datadir/index.ts";
import { isOperationalError, type OperationClock, type StoreLog } from "../backup/operation.ts";
import { type ChosenPoint, formatTime, type RestoreTarget } from "../backup/recorded.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import { findService, findUnitName, type Service } from "../service.ts";
import { type BackupLookup, findPoint } from "./find-point.ts";
import { MemberData, type Replacement, type RestoreNote } from "./member-data.ts";
import { LocalMember, rejectDifferentData } from "./query-members.ts";

type RestoreSource =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "backups"; readonly lookup: BackupLookup; readonly target: RestoreTarget };

/** @throws {AdminError} */
export function resolveRestoreSource(source: RestoreSource): Promise<ChosenPoint> {
  const point = source.kind === "file" ? readSnapshotPoint(source.path) : findPoint(source.lookup, source.target);
  return point.catch(rethrowAsFailedRestore);
}

interface PlanOptions {
  /** The member's settings file. */
  readonly memberFile: string;
  readonly settings: Settings;
  /** All members of the restored cluster, as `name=URL,...`. */
  readonly initialCluster: string;
  readonly chosen: ChosenPoint;
  /** Undefined: the unit that reads the settings file. */
  readonly serviceName: string | undefined;
  /** For requests to this machine's member. */
  readonly clientOptions: ClientOptions;
}

export interface RestorePlan {
  readonly settings: Settings;
  readonly initialCluster: string;
  /** The names of the other members of the restored cluster. */
  readonly others: readonly string[];
  readonly chosen: ChosenPoint;
  readonly service: Service | undefined;
  readonly data: MemberData;
  readonly member: LocalMember;
  /** The revision of the running member; undefined if it does not respond. */
  readonly currentRevision: number | undefined;
  readonly note: RestoreNote | undefined;
  /** Whether the member was restored before, and has been written to since. */
  readonly isWritten: boolean;
}

/** Collects the state of the member, its service and its data. @throws {AdminError} */
export async function planRestore(options: PlanOptions): Promise<RestorePlan> {
  const { memberFile, settings, initialCluster, chosen, clientOptions } = options;
  const serviceName = options.serviceName ?? findUnitName(memberFile);
  try {
    const data = new MemberData(settings.dataDir, settings.walDir);
    const member = new LocalMember(clientOptions, settings);
    const note = await data.note();
    return {
      settings,
      initialCluster,
      others: namesIn(initialCluster).filter((name) => name !== settings.name),
      chosen,
      data,
      member,
      note,
      service: serviceName === undefined ? undefined : await findService(serviceName),
      currentRevision: await member.revision(),
      isWritten: note !== undefined && (await data.isWritten()),
    };
  } catch (error) {
    return rethrowAsFailedRestore(error);
  }
}

/** @throws {AdminError} if the member is running and the restore has no way to stop it */
export function checkStoppable({ service, currentRevision }: RestorePlan): void {
  if (service !== undefined || currentRevision === undefined) return;
  throw new AdminError("restore failed: etcd is running, but not as a systemd service; stop it first");
}

interface RestoreOptions {
  /** Part of the new cluster's token, the same on all its machines; may be empty. */
  readonly token: string;
  /** The revision after the restore. 0: not raised. Undefined: far above all known revisions. */
  readonly raiseTo: number | undefined;
  /** How long to wait for the member to become healthy. */
  readonly waitMs: number;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
  /** Called before the wait if the other members must be restored too. */
  onWaitingForQuorum(): void;
  /** Called once for each member that runs with different data during the wait. */
  onForeignMember(name: string): void;
}

export type RestoreOutcome =
  /** Interrupted while the old data was still in place. */
  | { readonly kind: "aborted" }
  /** There is no service, so the operator has to start the member. */
  | { readonly kind: "stopped"; readonly restored: RestoredPoint }
  | { readonly kind: "healthy"; readonly restored: RestoredPoint }
  /** The service runs with the restored data, but the wait ended first. Repeating the restore waits again. */
  | { readonly kind: "unhealthy"; readonly serviceName: string; readonly isInterrupted: boolean };

/** @throws {AdminError} */
export async function executeRestore(plan: RestorePlan, options: RestoreOptions): Promise<RestoreOutcome> {
  checkStoppable(plan);
  return new Restore(options).run(plan).catch(rethrowAsFailedRestore);
}

function rethrowAsFailedRestore(error: unknown): never {
  if (error instanceof AdminError || !isOperationalError(error)) throw error;
  throw new AdminError(`restore failed: ${error.message}`, { cause: error });
}

class Restore {
  readonly #options: RestoreOptions;
  /** Puts the old data back; undefined while the old data is in place. */
  #putBack: (() => Promise<void>) | undefined;

  constructor(options: RestoreOptions) {
    this.#options = options;
  }

  async run(plan: RestorePlan): Promise<RestoreOutcome> {
    const { reporter, signal } = this.#options;
    await plan.data.prepare();
    const restored = await this.#build(plan);
    if (signal.aborted) return this.#abort(plan);
    try {
      rejectWrittenData(plan, restored);
      await rejectDifferentData(plan.settings, restored);
    } catch (error) {
      await plan.data.removeUnfinished();
      throw error;
    }
    if (plan.note?.token === restored.token) {
      await plan.data.removeUnfinished();
      reporter.info(
        `This member was restored to this point at ${plan.note.restoredAt} and has had no writes since, so its data is kept.`,
      );
      await plan.service?.start();
    } else if (!(await this.#replaceData(plan, signal))) return this.#abort(plan);
    return this.#finish(plan, restored);
  }

  /** Builds the restored data without disturbing the running member. */
  async #build(plan: RestorePlan): Promise<RestoredPoint> {
    const { chosen, currentRevision, data, initialCluster, note, settings } = plan;
    const { token, raiseTo, clock, storeLog } = this.#options;
    const highest = Math.max(currentRevision ?? 0, note?.raisedTo ?? 0);
    // A repeated restore must produce the same result, so that it is recognized as a repeat. Once a completed one has
    // been written to, the same command is a new restore: it continues at a higher revision, which also gives it
    // another token.
    const mayRepeat = note?.name === token && (!plan.isWritten || note.isUnconfirmed === true);
    await data.begin();
    const { memberTools, restorePoint } = await import("../../store/datadir/index.ts");
    const advertisePeerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href).join(",");
    const restored = await restorePoint(
      {
        point: chosen.point,
        ...data.unfinished,
        member: { name: settings.name, initialCluster, advertisePeerUrls },
        tokenPrefix: token || "restored",
        raised: (revision) => {
          if (raiseTo !== undefined) return checkRaiseTo(raiseTo, revision);
          const isAgain = mayRepeat && note.revision === revision;
          return isAgain ? note.raisedTo : raisedAbove(Math.max(highest, revision));
        },
      },
      memberTools({ stderr: storeLog }),
    );
    await data.finish({
      backup: basename(chosen.point.snapshot),
      revision: restored.revision,
      raisedTo: restored.raisedTo,
      token: restored.token,
      name: token,
      restoredAt: formatTime(clock.date().getTime()),
    });
    return restored;
  }

  /** Swaps the data. Returns false if interrupted before the swap. @throws {Error} with the cluster unchanged */
  async #replaceData({ data, service }: RestorePlan, signal: AbortSignal): Promise<boolean> {
    try {
      await service?.stop();
    } catch (error) {
      await data.removeUnfinished();
      throw error;
    }
    const time = this.#options.clock
      .date()
      .toISOString()
      .replace(/[-:]|\.\d+/g, "");
    let replaced: Replacement | undefined;
    try {
      if (!signal.aborted) replaced = await data.replace(time);
    } catch (error) {
      await data.removeUnfinished();
      throw error;
    } finally {
      // Start the service even if the old data is still in place.
      await service?.start();
    }
    if (replaced === undefined) return false;
    this.#putBack = replaced.putBack;
    this.#options.reporter.info(`The previous data is kept as ${replaced.keptAt}`);
    return true;
  }

  async #abort({ data }: RestorePlan): Promise<RestoreOutcome> {
    await data.removeUnfinished();
    return { kind: "aborted" };
  }

  async #finish({ member, data, others, service }: RestorePlan, restored: RestoredPoint): Promise<RestoreOutcome> {
    const { signal, waitMs, onWaitingForQuorum, onForeignMember } = this.#options;
    if (service === undefined) {
      await data.removeUnfinished();
      await data.confirm();
      return { kind: "stopped", restored };
    }
    if (others.length > 0) onWaitingForQuorum();
    const outcome = await member.untilHealthy({ service, signal, limitMs: waitMs, onForeignMember });
    if (outcome === "failed") {
      await service.stop();
      await this.#putBack?.();
      await service.start();
      await data.removeUnfinished();
      throw new Error(
        `${service.name} did not start with the restored data, so the previous data was put back; see journalctl -u ${service.name}`,
      );
    }
    await data.removeUnfinished();
    if (outcome !== "healthy") {
      return { kind: "unhealthy", serviceName: service.name, isInterrupted: outcome === "interrupted" };
    }
    await data.confirm();
    return { kind: "healthy", restored };
  }
}

/**
 * With the same token, the member would rejoin the cluster that has those writes, and get them back.
 * @throws {AdminError}
 */
function rejectWrittenData({ isWritten, note }: RestorePlan, { token }: RestoredPoint): void {
  if (!isWritten || note?.token !== token) return;
  throw new AdminError(
    `this member was restored to the same point at ${note.restoredAt}, and has been written to since. Nothing was changed. To drop those writes, pass a new --token, the same on all machines`,
  );
}

/** @throws {AdminError} */
function checkRaiseTo(raiseTo: number, revision: number): number | undefined {
  if (raiseTo === 0) return undefined;
  if (raiseTo > revision) return raiseTo;
  throw invalidArgument(`--raise-to must be above the restored revision ${revision}: ${raiseTo}`);
}

export function namesIn(initialCluster: string): string[] {
  return [...new Set(initialCluster.split(",").map((pair) => pair.split("=")[0]!.trim()))];
}

const raiseStep = 1_000_000_000;

/**
 * A revision far above all known ones. Rounded to a multiple of the step, so that members restored at different times
 * agree.
 */
function raisedAbove(highest: number): number {
  return Math.ceil((highest + raiseStep / 2) / raiseStep) * raiseStep;
}

/** The restore point of a snapshot file, without recorded changes. */
async function readSnapshotPoint(path: string): Promise<ChosenPoint> {
  const { readSnapshotFacts } = await import("../../store/datadir/index.ts");
  const { revision, writtenAt } = await readSnapshotFacts(path);
  return {
    backup: { name: basename(path), revision, takenAtMs: writtenAt.getTime() },
    revision,
    atMs: undefined,
    point: { snapshot: path, withOpenFiles: (work) => work(), async *changes() {}, leaseTtl: () => undefined },
  };
}
