// Plans the restore of this machine's member. Planning does not change the member or its data.

import { basename } from "node:path";
import type { ClientOptions } from "../../client/light/index.ts";
import { formatHexId, type ListedMember } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { isOperationalError } from "../backup/operation.ts";
import type { ChosenPoint, RestoreTarget } from "../backup/recorded.ts";
import { DependentUnits } from "../dependent-units.ts";
import { AdminError } from "../error.ts";
import type { KnownMembers } from "../observe/known-members.ts";
import { getPeerTls, queryPeerState } from "../peer-queries.ts";
import { findService, findUnitName, type Service } from "../service.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { type AuthEffect, predictAuthEffect } from "./auth-effect.ts";
import { type BackupLookup, findPoint } from "./find-point.ts";
import type { Model } from "./like-member.ts";
import { MemberData, type RestoreNote } from "./member-data.ts";
import { LocalMember } from "./query-members.ts";
import { formatMembers } from "./restored-members.ts";

/** The limit of `replacedIds`, which is enough for several attempts at restoring the largest cluster. */
const replacedIdsMax = 64;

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
  /** The members of the restored cluster. */
  readonly members: readonly ListedMember[];
  /** The members of the cluster that is being replaced. */
  readonly known: KnownMembers;
  /** The already restored member that `--like` names. */
  readonly model: Model | undefined;
  /** The restore point, or undefined if the data is copied from `model`. */
  readonly chosen: ChosenPoint | undefined;
  /** The systemd unit of the member. It defaults to the unit that reads the settings file. */
  readonly serviceName: string | undefined;
  /** The options for requests to this machine's member. */
  readonly clientOptions: ClientOptions;
}

export interface RestorePlan extends Omit<PlanOptions, "serviceName" | "clientOptions"> {
  /** The IDs, in hex, of members that have data from before this restore. */
  readonly replacedIds: readonly string[];
  /** The names of the other members of the restored cluster. */
  readonly others: readonly string[];
  readonly service: Service | undefined;
  readonly serviceNotes: readonly string[];
  readonly data: MemberData;
  readonly member: LocalMember;
  /** The revision of the running member; undefined if it does not respond. */
  readonly currentRevision: number | undefined;
  /** Undefined if the data is copied from `model`. */
  readonly authEffect: AuthEffect | undefined;
  readonly note: RestoreNote | undefined;
  /** Whether the member was restored before, and has been written to since. */
  readonly isWritten: boolean;
  /** Whether a majority of the cluster that is being replaced still runs, and so acknowledges writes. */
  readonly hasOldQuorum: boolean;
}

/** The service, whose start also starts the units that have stopped with it. */
async function planService(name: string | undefined): Promise<Pick<RestorePlan, "service" | "serviceNotes">> {
  const service = name === undefined ? undefined : await findService(name);
  if (service === undefined) return { service, serviceNotes: [] };
  const dependents = new DependentUnits(service.name);
  const stop = (): Promise<void> => dependents.note().then(() => service.stop());
  const start = (): Promise<void> => service.start().then(() => dependents.start());
  return { service: { ...service, stop, start }, serviceNotes: await dependents.describe() };
}

/** Collects the state of the member, its service and its data. @throws {AdminError} */
export async function planRestore(options: PlanOptions): Promise<RestorePlan> {
  const { memberFile, settings, members, known, model, chosen, clientOptions } = options;
  const serviceName = options.serviceName ?? findUnitName(memberFile);
  try {
    const account = await (await MachineConfig.read(memberFile)).findAccount();
    const data = new MemberData(settings.dataDir, settings.walDir, account);
    const member = new LocalMember(clientOptions, settings);
    const note = await data.note();
    const isWritten = note !== undefined && (await data.isWritten());
    if (model !== undefined) rejectFormerMember(model, { note, isWritten });
    const knownIds = known.members.flatMap(({ id }) => (id === undefined ? [] : [formatHexId(id)]));
    // Until a restore is complete, the cluster from before it may still be running.
    const earlierIds = isWritten ? [] : (note?.replacedIds ?? []);
    const currentRevision = await member.revision();
    const predict = async ({ point }: ChosenPoint): Promise<AuthEffect | undefined> => {
      const stored = await data.readAccounts();
      // The other members are queried only if this machine's data is gone or unreadable.
      const otherUrls = typeof stored === "object" ? [] : known.members.flatMap(({ clientUrls }) => clientUrls);
      const isDown = currentRevision === undefined && otherUrls.length === 0;
      return predictAuthEffect(point.snapshot, { stored, reported: isDown ? undefined : await member.auth(otherUrls) });
    };
    return {
      memberFile,
      settings,
      members,
      known,
      model,
      replacedIds: [...new Set([...knownIds, ...earlierIds])].slice(0, replacedIdsMax),
      others: members
        .map(({ name }) => name)
        .filter((name) => name !== settings.name && name !== "")
        .sort(),
      chosen,
      data,
      member,
      note,
      ...(await planService(serviceName)),
      currentRevision,
      authEffect: chosen && (await predict(chosen)),
      isWritten,
      hasOldQuorum: await hasOldQuorum(options),
    };
  } catch (error) {
    return rethrowAsFailedRestore(error);
  }
}

async function hasOldQuorum({ known, model, settings }: PlanOptions): Promise<boolean> {
  const voters = known.members.filter(({ isLearner }) => !isLearner);
  const areOld = voters.map(async ({ id, peerUrls }) => {
    const state = await queryPeerState(getPeerTls(settings), peerUrls[0]!);
    // Upstream responds without a state.
    if (typeof state === "string") return state === "unknown";
    return state.clusterId !== model?.clusterId && (id === undefined || state.member === formatHexId(id));
  });
  return (await Promise.all(areOld)).filter(Boolean).length > voters.length / 2;
}

/**
 * Rejects new data for a member ID that has already run in the model's cluster. The member would forget its votes and
 * the entries that it has acknowledged, which breaks raft's safety.
 * @throws {AdminError}
 */
function rejectFormerMember(
  { label, own, restored }: Model,
  { note, isWritten }: Pick<RestorePlan, "note" | "isWritten">,
) {
  const advice = `Nothing was changed. To restore the cluster again, restore ${label} first`;
  if (note?.token === restored.token) {
    if (!isWritten || note.isUnconfirmed === true) return;
    throw new AdminError(`this member has been in the cluster of ${label} since ${note.restoredAt}. ${advice}`);
  }
  if (own.clientUrls.length === 0) return;
  throw new AdminError(
    `${own.name} has already run in the cluster of ${label}. ${advice}; if only this member has lost its data, use etcdctl init --replace ${own.name}`,
  );
}

/** Whether the current data already belongs to the restored cluster with this token, and can thus be kept. */
export function isKept({ members, model, note }: RestorePlan, token: string): boolean {
  if (note?.token !== token) return false;
  // Once the cluster has run, its membership may have changed, so the member list is not compared.
  const hasRun = model !== undefined && model.own.clientUrls.length > 0;
  return hasRun || note.members === undefined || note.members === formatMembers(members);
}

/** @throws {AdminError} if the member is running and the restore has no way to stop it */
export function checkStoppable({ service, currentRevision }: RestorePlan): void {
  if (service !== undefined || currentRevision === undefined) return;
  throw new AdminError("restore failed: etcd is running, but not as a systemd service; stop it first");
}

export function rethrowAsFailedRestore(error: unknown): never {
  if (error instanceof AdminError || !isOperationalError(error)) throw error;
  throw new AdminError(`restore failed: ${error.message}`, { cause: error });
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
