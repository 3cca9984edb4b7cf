// Carries out a `RestorePlan`. It builds the restored data next to the data in use, and then swaps the two.
import { rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { raisedAbove } from "../../platform/base/index.ts";
import { actAs, findOwner } from "../../platform/host/index.ts";
import type { RestoredPoint } from "../../store/datadir/index.ts";
import type { OperationClock, StoreLog } from "../backup/operation.ts";
import type { ChosenPoint } from "../backup/recorded.ts";
import { formatTime } from "../backup/revision-at-time.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import { rejectDisabling } from "./auth-effect.ts";
import { downloadStore, type Model } from "./like-member.ts";
import type { Replacement } from "./member-data.ts";
import { checkStoppable, isKept, type RestorePlan, rethrowAsFailedRestore } from "./plan-restore.ts";
import { findRestoredOthers, rejectDifferentData } from "./query-members.ts";
import { formatMembers, writeMembers } from "./restored-members.ts";

interface RestoreOptions {
  /** Part of the new cluster's token, the same on all its machines; may be empty. */
  readonly token: string;
  /** The revision after the restore. 0 keeps the restored revision; the default is far above all known revisions. */
  readonly raiseTo: number | undefined;
  /** `--disable-auth` */
  readonly mayDisableAuth: boolean;
  /** How long to wait for the member to become healthy. */
  readonly waitMs: number;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
  /** Called if the other members must be restored too, once they can fetch the data from this one. */
  onWaitingForQuorum(): void;
  /** Called once for each member that runs with different data during the wait. */
  onForeignMember(name: string): void;
}

export type RestoreOutcome =
  /** Interrupted while the old data was still in place. */
  | { readonly kind: "aborted" }
  /** There is no service, so the operator has to start the member. */
  | { readonly kind: "stopped"; readonly restored: RestoredPoint; readonly isChanged: boolean }
  | { readonly kind: "healthy"; readonly restored: RestoredPoint; readonly isChanged: boolean }
  /** The service runs with the restored data, but the wait ended first. Repeating the restore waits again. */
  | { readonly kind: "unhealthy"; readonly serviceName: string; readonly isInterrupted: boolean };

/** @throws {AdminError} */
export async function executeRestore(plan: RestorePlan, options: RestoreOptions): Promise<RestoreOutcome> {
  checkStoppable(plan);
  return new Restore(options).run(plan).catch(rethrowAsFailedRestore);
}

/** A member that does not respond is started, even if its data is kept. */
function needsStart({ service, currentRevision }: RestorePlan): boolean {
  return service !== undefined && currentRevision === undefined;
}

/**
 * Predicts for a dry run whether the restore would change anything. A dry run builds no data to compare, so it
 * recognizes a repeated restore by the backup's name, the revision and the options.
 */
export function predictChange(
  plan: RestorePlan,
  { token, raiseTo }: Pick<RestoreOptions, "token" | "raiseTo">,
): boolean {
  const { chosen, model, note } = plan;
  if (note === undefined || needsStart(plan)) return true;
  if (model !== undefined) return !isKept(plan, model.restored.token);
  const isSamePoint = note.revision === chosen?.revision && note.backup === basename(chosen.point.snapshot);
  const hasSameOptions = note.name === token && (raiseTo === undefined || raiseTo === (note.raisedTo ?? 0));
  return plan.isWritten || !isSamePoint || !hasSameOptions || !isKept(plan, note.token);
}

/**
 * One run of a restore. The service is stopped only after the new data has been built and checked. The old data is
 * kept, and is put back if the service fails to start with the new data.
 */
class Restore {
  readonly #options: RestoreOptions;
  /** Puts the old data back; undefined while the old data is in place. */
  #putBack: (() => Promise<void>) | undefined;
  /** Undefined while the settings are unchanged. */
  #newSettings: MachineConfig | undefined;

  constructor(options: RestoreOptions) {
    this.#options = options;
  }

  async run(plan: RestorePlan): Promise<RestoreOutcome> {
    const { reporter, signal } = this.#options;
    await plan.data.prepare();
    let restored: RestoredPoint;
    try {
      restored = await this.#build(plan);
      if (!signal.aborted) await checkRestored(plan, restored);
    } catch (error) {
      if (signal.aborted) return this.#abort(plan);
      await plan.data.removeUnfinished();
      throw error;
    }
    if (signal.aborted) return this.#abort(plan);
    if (plan.note !== undefined && isKept(plan, restored.token)) {
      await plan.data.removeUnfinished();
      reporter.info(
        `This member was restored to this point at ${plan.note.restoredAt} and ${plan.isWritten ? "belongs to the restored cluster" : "has had no writes since"}, so its data is kept.`,
      );
      await this.#writeMembers(plan);
      await plan.service?.start();
    } else if (!(await this.#replaceData(plan, signal))) return this.#abort(plan);
    return this.#finish(plan, restored);
  }

  /** Builds the restored data without disturbing the running member. */
  async #build(plan: RestorePlan): Promise<RestoredPoint> {
    const { chosen, data, members, model, replacedIds } = plan;
    await data.begin();
    const restored = chosen === undefined ? await this.#clone(plan, model!) : await this.#restorePoint(plan, chosen);
    await data.finish({
      backup: chosen === undefined ? `the store of ${model!.label}` : basename(chosen.point.snapshot),
      revision: restored.revision,
      raisedTo: restored.raisedTo,
      token: restored.token,
      name: this.#options.token,
      members: formatMembers(members),
      replacedIds,
      restoredAt: formatTime(this.#options.clock.date().getTime()),
    });
    return restored;
  }

  async #clone({ data, settings }: RestorePlan, model: Model): Promise<RestoredPoint> {
    const { signal, storeLog } = this.#options;
    const { cloneMember, memberTools } = await import("../../store/datadir/index.ts");
    const [path, owner] = [data.downloadPath, await findOwner(dirname(data.downloadPath))];
    await downloadStore(model, { settings, path, owner, signal });
    const ids = { clusterId: BigInt(`0x${model.clusterId}`), memberId: model.own.id };
    const keys = await cloneMember({ path, ...ids, ...data.unfinished }, memberTools({ stderr: storeLog }));
    await actAs(owner, () => rm(path));
    const { revision, raisedTo, token } = model.restored;
    return { revision, raisedTo, token, keys };
  }

  async #restorePoint(plan: RestorePlan, chosen: ChosenPoint): Promise<RestoredPoint> {
    const { currentRevision, data, members, note, settings } = plan;
    const { token, raiseTo, storeLog } = this.#options;
    const highest = Math.max(currentRevision ?? 0, note?.raisedTo ?? 0);
    // A repeated restore must produce the same result, so that it is recognized as a repeat. Once a completed one has
    // been written to, the same command is a new restore: it continues at a higher revision, which also gives it
    // another token.
    const mayRepeat = note?.name === token && (!plan.isWritten || note.isUnconfirmed === true);
    const { memberTools, restorePoint } = await import("../../store/datadir/index.ts");
    const advertisePeerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href).join(",");
    return restorePoint(
      {
        point: chosen.point,
        ...data.unfinished,
        member: { name: settings.name, initialCluster: formatMembers(members), advertisePeerUrls },
        tokenPrefix: token || "restored",
        raised: (revision) => {
          if (raiseTo !== undefined) return checkRaiseTo(raiseTo, revision);
          const isAgain = mayRepeat && note.revision === revision;
          return isAgain ? note.raisedTo : raisedAbove(Math.max(highest, revision));
        },
      },
      memberTools({ stderr: storeLog }),
    );
  }

  /** Swaps the data. Returns false if interrupted before the swap. @throws {Error} with the cluster unchanged */
  async #replaceData(plan: RestorePlan, signal: AbortSignal): Promise<boolean> {
    const { data, service } = plan;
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
      await this.#checkAuthAgain(plan);
      if (!signal.aborted) replaced = await data.replace(time);
      if (replaced !== undefined) await this.#writeMembers(plan);
    } catch (error) {
      await data.removeUnfinished();
      throw error;
    } finally {
      // Start the service even if the old data is still in place.
      await service?.start();
    }
    if (replaced === undefined) return false;
    this.#putBack = replaced.putBack;
    if (replaced.keptAt !== "") this.#options.reporter.info(`The previous data is kept as ${replaced.keptAt}`);
    return true;
  }

  /** Authentication may have been enabled while the operator read the plan, or while the data was built. */
  async #checkAuthAgain({ authEffect, data }: RestorePlan): Promise<void> {
    if (this.#options.mayDisableAuth || authEffect?.after !== "off") return;
    const stored = await data.readAccounts();
    if (typeof stored === "object" && stored.isEnabled) rejectDisabling({ before: "on", after: "off" });
  }

  /** Call this before the start, as a member reports `cluster-differs` for the former list until it restarts. */
  async #writeMembers(plan: RestorePlan): Promise<void> {
    const { members, memberFile } = plan;
    const { reporter } = this.#options;
    this.#newSettings = await writeMembers(memberFile, plan).catch((error: Error) => {
      reporter.warn(`Warning: set the initial cluster in ${memberFile} to ${formatMembers(members)}: ${error.message}`);
      return undefined;
    });
  }

  async #abort({ data }: RestorePlan): Promise<RestoreOutcome> {
    await data.removeUnfinished();
    return { kind: "aborted" };
  }

  async #finish(plan: RestorePlan, restored: RestoredPoint): Promise<RestoreOutcome> {
    const { member, members, data, others, service } = plan;
    const { signal, waitMs, onWaitingForQuorum, onForeignMember } = this.#options;
    const isChanged = this.#putBack !== undefined || this.#newSettings !== undefined || needsStart(plan);
    if (service === undefined) {
      await data.removeUnfinished();
      await data.confirm();
      return { kind: "stopped", restored, isChanged };
    }
    if (others.length > 0) {
      await member.untilListening({ service, signal, limitMs: waitMs });
      onWaitingForQuorum();
    }
    const outcome = await member.untilHealthy({ members, service, signal, limitMs: waitMs, onForeignMember });
    if (outcome === "failed") {
      await service.stop();
      await this.#putBack?.();
      await this.#newSettings?.revert();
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
    return { kind: "healthy", restored, isChanged };
  }
}

/** @throws {AdminError} if the restored data would not form the intended cluster */
async function checkRestored(plan: RestorePlan, restored: RestoredPoint): Promise<void> {
  const { model, settings } = plan;
  if (model === undefined) rejectWrittenData(plan, restored);
  const others =
    model === undefined ? await findRestoredOthers(settings, plan) : [{ name: model.label, restored: model.restored }];
  // A store that was copied from another member contains that member's data and member list, so it needs no check.
  if (plan.chosen !== undefined) rejectDifferentData(others, { ...restored, members: formatMembers(plan.members) });
}

/**
 * Rejects a restore that has the token of the current data if that data has since been written to. With the same token,
 * the member would rejoin the cluster that has those writes, and get them back.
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
