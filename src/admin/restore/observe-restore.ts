// Collects the facts for the restore of this machine's member: its data, its service and the other members.

import { basename } from "node:path";
import type { ClientOptions } from "../../client/light/index.ts";
import { formatHexId } from "../../platform/base/index.ts";
import { isOperationalError } from "../backup/operation.ts";
import type { ChosenPoint, RestoreTarget } from "../backup/recorded.ts";
import { DependentUnits } from "../dependent-units.ts";
import { AdminError } from "../error.ts";
import { getPeerTls, queryPeerState } from "../peer-queries.ts";
import { findService, type Service } from "../service.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findUnitName } from "../unit-name.ts";
import { type AuthEffect, predictAuthEffect } from "./auth-effect.ts";
import { type BackupLookup, findPoint } from "./find-point.ts";
import { findHighestRevision } from "./highest-revision.ts";
import { MemberData } from "./member-data.ts";
import type { RestoreFacts, RestoreSubject } from "./plan-restore.ts";
import { LocalMember } from "./query-members.ts";

type RestoreSource =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "backups"; readonly lookup: BackupLookup; readonly target: RestoreTarget };

/** @throws {AdminError} */
export function resolveRestoreSource(source: RestoreSource): Promise<ChosenPoint> {
  const point = source.kind === "file" ? readSnapshotPoint(source.path) : findPoint(source.lookup, source.target);
  return point.catch(rethrowAsFailedRestore);
}

interface ObserveOptions extends RestoreSubject {
  /** The systemd unit of the member. It defaults to the unit that reads the settings file. */
  readonly serviceName: string | undefined;
  /** The options for requests to this machine's member. */
  readonly clientOptions: ClientOptions;
  readonly isDryRun: boolean;
  /** The backups whose revisions the restore has to pass. Undefined if the new revision is given. */
  readonly lookup: BackupLookup | undefined;
}

/** What a restore acts on. */
export interface RestoreMachine {
  readonly service: Service | undefined;
  readonly data: MemberData;
  readonly member: LocalMember;
}

/** The service, whose start also starts the units that have stopped with it. */
async function observeService(
  name: string | undefined,
): Promise<Pick<RestoreMachine & RestoreFacts, "service" | "serviceNotes">> {
  const service = name === undefined ? undefined : await findService(name);
  if (service === undefined) return { service, serviceNotes: [] };
  const dependents = new DependentUnits(service.name);
  const stop = (): Promise<void> => dependents.note().then(() => service.stop());
  const start = (): Promise<void> => service.start().then(() => dependents.start());
  return { service: { ...service, stop, start }, serviceNotes: await dependents.describe() };
}

/** @throws {AdminError} */
export async function observeRestore(
  options: ObserveOptions,
): Promise<{ readonly facts: RestoreFacts; readonly machine: RestoreMachine }> {
  const { serviceName = findUnitName(options.memberFile), clientOptions, isDryRun, lookup, ...subject } = options;
  const { memberFile, settings, known, chosen } = subject;
  try {
    const account = await (await MachineConfig.read(memberFile)).findAccount();
    const data = new MemberData(settings.dataDir, settings.walDir, account);
    const member = new LocalMember(clientOptions, settings);
    // The member's next start would complete it too. Until then, the data shows neither its users nor its origin.
    if (!isDryRun) await data.resumeReplacement();
    const note = await data.note();
    const isWritten = note !== undefined && (await data.isWritten());
    const currentRevision = await member.revision();
    const predict = async ({ point }: ChosenPoint): Promise<AuthEffect | undefined> => {
      const stored = await data.readAccounts();
      // The other members are queried only if this machine's data is gone or unreadable.
      const otherUrls = typeof stored === "object" ? [] : known.members.flatMap(({ clientUrls }) => clientUrls);
      const isDown = currentRevision === undefined && otherUrls.length === 0;
      return predictAuthEffect(point.snapshot, { stored, reported: isDown ? undefined : await member.auth(otherUrls) });
    };
    const { service, serviceNotes } = await observeService(serviceName);
    const { hasOldQuorum, oldRevision } = await observeOldCluster(subject);
    const storedRevision = currentRevision === undefined ? await data.readReachedRevision() : 0;
    const reachedRevision = Math.max(oldRevision, storedRevision, lookup ? await findHighestRevision(lookup) : 0);
    const facts: RestoreFacts = {
      ...{ ...subject, dataDir: data.dataDir, note, isWritten, currentRevision, reachedRevision },
      ...{ serviceName: service?.name, serviceNotes },
      authEffect: chosen && (await predict(chosen)),
      hasOldQuorum,
    };
    return { facts, machine: { service, data, member } };
  } catch (error) {
    return rethrowAsFailedRestore(error);
  }
}

/** Queries the voters of the cluster that is being replaced. */
async function observeOldCluster({
  chosen,
  known,
  model,
  settings,
}: RestoreSubject): Promise<{ readonly hasOldQuorum: boolean; readonly oldRevision: number }> {
  const voters = known.members.filter(({ isLearner }) => !isLearner);
  const queries = voters.map(async ({ id, peerUrls }): Promise<number[]> => {
    const state = await queryPeerState(getPeerTls(settings), peerUrls[0]!);
    // Upstream responds without a state.
    if (typeof state === "string") return state === "unknown" ? [0] : [];
    if (state.clusterId === model?.clusterId || (id !== undefined && state.member !== formatHexId(id))) return [];
    // A member that has just run the same command must not make this one raise further.
    return [state.restored !== undefined && state.restored.revision === chosen?.revision ? 0 : state.revision];
  });
  const revisions = (await Promise.all(queries)).flat();
  return { hasOldQuorum: revisions.length > voters.length / 2, oldRevision: Math.max(0, ...revisions) };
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
