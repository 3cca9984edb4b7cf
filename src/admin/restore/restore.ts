// Carries out a `RestorePlan`. It builds the restored data next to the data in use, and then swaps the two.
import { rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { actAs, findOwner } from "../../platform/host/index.ts";
import type { RestoredPoint } from "../../store/datadir/index.ts";
import { type OperationClock, type StoreLog, withProgress } from "../backup/operation.ts";
import type { ChosenPoint } from "../backup/recorded.ts";
import { formatTime } from "../backup/revision-at-time.ts";
import type { Reporter } from "../reporter.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import { rejectDisabling } from "./auth-effect.ts";
import { downloadStore, type Model } from "./like-member.ts";
import type { Replacement } from "./member-data.ts";
import { type RestoreMachine, rethrowAsFailedRestore } from "./observe-restore.ts";
import { checkStoppable, chooseRaise, decideSwap, type RestorePlan } from "./plan-restore.ts";
import { findRestoredOthers } from "./query-members.ts";
import { formatMembers, writeMembers } from "./restored-members.ts";

interface RestoreOptions extends RestoreMachine {
  /** How long to wait for the member to become healthy. */
  readonly waitMs: number;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
  /** Whether the unit is left as it is, instead of being enabled. */
  readonly isTemporary: boolean;
  /** Called if the other members must be restored too, once they can fetch the data from this one. */
  onWaitingForQuorum(): Promise<void>;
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
    const { data, reporter, service, signal } = this.#options;
    await data.prepare();
    let restored: RestoredPoint;
    let swap: ReturnType<typeof decideSwap>;
    try {
      restored = await this.#build(plan);
      const { model, settings } = plan;
      const others = model
        ? [{ name: model.label, restored: model.restored }]
        : await findRestoredOthers(settings, plan);
      swap = decideSwap(plan, restored, others);
    } catch (error) {
      if (signal.aborted) return this.#abort();
      await data.removeUnfinished();
      throw error;
    }
    if (signal.aborted) return this.#abort();
    if (swap === "keep") {
      await data.removeUnfinished();
      reporter.info(
        `This member was restored to this point at ${plan.note!.restoredAt} and ${plan.isWritten ? "belongs to the restored cluster" : "has had no writes since"}, so its data is kept.`,
      );
      await this.#writeMembers(plan);
      await service?.start();
    } else if (!(await this.#replaceData(plan, signal))) return this.#abort();
    return this.#finish(plan, restored);
  }

  /** Builds the restored data without disturbing the running member. */
  async #build(plan: RestorePlan): Promise<RestoredPoint> {
    const { chosen, members, model, replacedIds } = plan;
    const { data, storeLog: log } = this.#options;
    await data.begin();
    const restored = await (chosen === undefined
      ? withProgress(this.#clone(plan, model!), { log, text: () => `copying the data of ${model!.label}` })
      : this.#restorePoint(plan, chosen));
    await data.finish({
      backup: chosen === undefined ? `the store of ${model!.label}` : basename(chosen.point.snapshot),
      revision: restored.revision,
      raisedTo: restored.raisedTo,
      token: restored.token,
      name: plan.token,
      members: formatMembers(members),
      replacedIds,
      restoredAt: formatTime(this.#options.clock.date().getTime()),
    });
    return restored;
  }

  async #clone({ settings }: RestorePlan, model: Model): Promise<RestoredPoint> {
    const { data, signal, storeLog } = this.#options;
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
    const { members, settings, token } = plan;
    const { data, storeLog } = this.#options;
    const { memberTools, restorePoint } = await import("../../store/datadir/index.ts");
    const advertisePeerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href).join(",");
    let revision = chosen.backup.revision;
    async function* changes(): ReturnType<ChosenPoint["point"]["changes"]> {
      for await (const batch of chosen.point.changes()) {
        yield batch;
        revision += batch.length;
      }
    }
    const restoring = restorePoint(
      {
        point: { ...chosen.point, changes },
        ...data.unfinished,
        member: { name: settings.name, initialCluster: formatMembers(members), advertisePeerUrls },
        tokenPrefix: token || "restored",
        raised: (revision) => chooseRaise(plan, revision),
      },
      memberTools({ stderr: storeLog }),
    );
    return withProgress(restoring, {
      log: storeLog,
      text: () => `restoring revision ${revision} of ${chosen.revision}`,
    });
  }

  /** Swaps the data. Returns false if interrupted before the swap. @throws {Error} with the cluster unchanged */
  async #replaceData(plan: RestorePlan, signal: AbortSignal): Promise<boolean> {
    const { data, service } = this.#options;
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
  async #checkAuthAgain({ authEffect, mayDisableAuth }: RestorePlan): Promise<void> {
    if (mayDisableAuth || authEffect?.after !== "off") return;
    const stored = await this.#options.data.readAccounts();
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

  async #abort(): Promise<RestoreOutcome> {
    await this.#options.data.removeUnfinished();
    return { kind: "aborted" };
  }

  async #finish(plan: RestorePlan, restored: RestoredPoint): Promise<RestoreOutcome> {
    const { members, others } = plan;
    const { data, member, service, signal, waitMs, isTemporary, reporter, onWaitingForQuorum, onForeignMember } =
      this.#options;
    const isChanged = this.#putBack !== undefined || this.#newSettings !== undefined || plan.needsStart;
    if (service === undefined) {
      await data.removeUnfinished();
      await data.confirm();
      return { kind: "stopped", restored, isChanged };
    }
    if (!isTemporary) {
      await service
        .enable()
        .catch(({ message }: Error) =>
          reporter.warn(`Warning: ${service.name} may not start after a reboot: ${message}`),
        );
    }
    let failure: unknown;
    if (others.length > 0) {
      await member.untilListening({ service, signal, limitMs: waitMs });
      // The cause may be that this member has failed, which is handled first.
      failure = await onWaitingForQuorum().catch((error: unknown) => error);
    }
    const limitMs = failure === undefined ? waitMs : 0;
    const outcome = await member.untilHealthy({ members, restored, service, signal, limitMs, onForeignMember });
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
    if (outcome === "other-data") {
      throw new Error(
        `the data is restored in ${plan.dataDir}, but the member that responds runs with other data; check that ${service.name} reads ${plan.memberFile}, and that the endpoint is this member's`,
      );
    }
    if (failure !== undefined) throw failure;
    if (outcome !== "healthy") {
      return { kind: "unhealthy", serviceName: service.name, isInterrupted: outcome === "interrupted" };
    }
    await data.confirm();
    return { kind: "healthy", restored, isChanged };
  }
}
