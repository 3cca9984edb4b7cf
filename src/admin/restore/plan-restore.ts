// Decides what the restore of this machine's member does. Pure functions.
import { basename } from "node:path";
import { formatHexId, type ListedMember, raisedAbove } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { RestoredPoint } from "../../store/datadir/index.ts";
import type { ChosenPoint } from "../backup/recorded.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { KnownMembers } from "../observe/known-members.ts";
import type { AuthEffect } from "./auth-effect.ts";
import type { Model } from "./like-member.ts";
import type { RestoreNote } from "./member-data.ts";
import type { RestoredOther } from "./query-members.ts";
import { formatMembers } from "./restored-members.ts";

/** The limit of `replacedIds`, which is enough for several attempts at restoring the largest cluster. */
const replacedIdsMax = 64;

/** Which member is restored, and from what. */
export interface RestoreSubject {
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
}

export interface RestoreFacts extends RestoreSubject {
  readonly dataDir: string;
  /** Undefined if systemd does not run the member. */
  readonly serviceName: string | undefined;
  readonly serviceNotes: readonly string[];
  /** The revision of the running member; undefined if it does not respond. */
  readonly currentRevision: number | undefined;
  /** The highest revision that the stopped data, the other members or the backups show; 0 if they show none. */
  readonly reachedRevision: number;
  /** Undefined if the data is copied from `model`. */
  readonly authEffect: AuthEffect | undefined;
  readonly note: RestoreNote | undefined;
  /** Whether the member was restored before, and has been written to since. */
  readonly isWritten: boolean;
  /** Whether a majority of the cluster that is being replaced still runs, and so acknowledges writes. */
  readonly hasOldQuorum: boolean;
}

interface RestoreRequest {
  /** Part of the new cluster's token, the same on all its machines; may be empty. */
  readonly token: string;
  /** The revision after the restore. 0 keeps the restored revision; the default is far above all known revisions. */
  readonly raiseTo: number | undefined;
  readonly mayDisableAuth: boolean;
  /** Whether one command restores all members. Its repetition then goes on, although the first ones have had writes. */
  readonly isForAll: boolean;
}

export interface RestorePlan extends RestoreFacts, RestoreRequest {
  /** The IDs, in hex, of members that have data from before this restore. */
  readonly replacedIds: readonly string[];
  /** The names of the other members of the restored cluster. */
  readonly others: readonly string[];
  /**
   * Whether the member already has this data, as far as the backup's name, the revision and the options show. Only
   * `decideSwap` knows, because it compares the content.
   */
  readonly isRepeat: boolean;
  /** A member that does not respond is started, even if its data is kept. */
  readonly needsStart: boolean;
}

/** @throws {AdminError} */
export function planRestore(facts: RestoreFacts, request: RestoreRequest): RestorePlan {
  const { known, members, model, note, isWritten, settings } = facts;
  if (model !== undefined) rejectFormerMember(model, { ...facts, ...request });
  const knownIds = known.members.flatMap(({ id }) => (id === undefined ? [] : [formatHexId(id)]));
  // Until a restore is complete, the cluster from before it may still be running.
  const earlierIds = isWritten ? [] : (note?.replacedIds ?? []);
  return {
    ...facts,
    ...request,
    // With --like, the operator has decided at the first member.
    mayDisableAuth: request.mayDisableAuth || model !== undefined,
    replacedIds: [...new Set([...knownIds, ...earlierIds])].slice(0, replacedIdsMax),
    others: members
      .map(({ name }) => name)
      .filter((name) => name !== settings.name && name !== "")
      .sort(),
    isRepeat: isRepeat(facts, request),
    needsStart: facts.serviceName !== undefined && facts.currentRevision === undefined,
  };
}

function isRepeat(facts: RestoreFacts, { token, raiseTo, isForAll }: RestoreRequest): boolean {
  const { chosen, model, note, isWritten } = facts;
  if (note === undefined) return false;
  if (model !== undefined) return isKept(facts, model.restored.token);
  const isSamePoint = note.revision === chosen?.revision && note.backup === basename(chosen.point.snapshot);
  const hasSameOptions = note.name === token && (raiseTo === undefined || raiseTo === (note.raisedTo ?? 0));
  const mayKeep = !isWritten || (isForAll && note.isUnconfirmed === true);
  return mayKeep && isSamePoint && hasSameOptions && isKept(facts, note.token);
}

/** @throws {AdminError} if the member is running and the restore has no way to stop it */
export function checkStoppable({ serviceName, currentRevision }: RestorePlan): void {
  if (serviceName !== undefined || currentRevision === undefined) return;
  throw new AdminError("restore failed: etcd is running, but not as a systemd service; stop it first");
}

/** The revision at which the restored cluster continues; undefined to keep `revision`. @throws {AdminError} */
export function chooseRaise(plan: RestorePlan, revision: number): number | undefined {
  const { currentRevision = 0, isWritten, note, raiseTo, reachedRevision, token } = plan;
  if (raiseTo === 0) return undefined;
  if (raiseTo !== undefined) {
    if (raiseTo > revision) return raiseTo;
    throw invalidArgument(`--raise-to must be above the restored revision ${revision}: ${raiseTo}`);
  }
  // A repeated restore must produce the same result, so that it is recognized as a repeat. Once a completed one has
  // been written to, the same command is a new restore: it continues at a higher revision, which also gives it
  // another token.
  const mayRepeat = note?.name === token && (!isWritten || note.isUnconfirmed === true);
  if (mayRepeat && note.revision === revision) return note.raisedTo;
  return raisedAbove(Math.max(currentRevision, reachedRevision, note?.raisedTo ?? 0, revision));
}

/**
 * Decides whether the data that has been built replaces the current data.
 * @param others - The members that have been restored already.
 * @throws {AdminError} if the restored data would not form the intended cluster
 */
export function decideSwap(
  plan: RestorePlan,
  restored: RestoredPoint,
  others: readonly RestoredOther[],
): "keep" | "replace" {
  if (plan.model === undefined) rejectWrittenData(plan, restored);
  // A store that was copied from another member contains that member's data and member list, so it needs no check.
  if (plan.chosen !== undefined) rejectDifferentData(others, { ...restored, members: formatMembers(plan.members) });
  return isKept(plan, restored.token) ? "keep" : "replace";
}

/** Whether the current data already belongs to the restored cluster with this token, and can thus be kept. */
function isKept({ members, model, note }: RestoreFacts, token: string): boolean {
  if (note?.token !== token) return false;
  // Once the cluster has run, its membership may have changed, so the member list is not compared.
  const hasRun = model !== undefined && model.own.clientUrls.length > 0;
  return hasRun || note.members === undefined || note.members === formatMembers(members);
}

/**
 * Rejects new data for a member ID that has already run in the model's cluster. The member would forget its votes and
 * the entries that it has acknowledged, which breaks raft's safety.
 * @throws {AdminError}
 */
function rejectFormerMember(
  { label, own, restored }: Model,
  { note, isWritten, isForAll }: RestoreFacts & RestoreRequest,
): void {
  const advice = `Nothing was changed. To restore the cluster again, restore ${label} first`;
  if (note?.token === restored.token) {
    if (!isWritten || note.isUnconfirmed === true || isForAll) return;
    throw new AdminError(`this member has been in the cluster of ${label} since ${note.restoredAt}. ${advice}`);
  }
  if (own.clientUrls.length === 0) return;
  throw new AdminError(
    `${own.name} has already run in the cluster of ${label}. ${advice}; if only this member has lost its data, use etcdctl init --replace ${own.name}`,
  );
}

/**
 * Rejects a restore that has the token of the current data if that data has since been written to. With the same token,
 * the member would rejoin the cluster that has those writes, and get them back.
 * @throws {AdminError}
 */
function rejectWrittenData({ isWritten, note, isForAll }: RestorePlan, { token }: RestoredPoint): void {
  if (!isWritten || note?.token !== token || (isForAll && note.isUnconfirmed === true)) return;
  throw new AdminError(
    `this member was restored to the same point at ${note.restoredAt}, and has been written to since. Nothing was changed. To drop those writes, pass a new --token, the same on all machines`,
  );
}

/** @throws {AdminError} if another member was restored with different data (another token) or another member list */
function rejectDifferentData(
  others: readonly RestoredOther[],
  { revision, token, members }: { readonly revision: number; readonly token: string; readonly members: string },
): void {
  const other = others.find(({ restored }) => restored.token !== token || (restored.members ?? members) !== members);
  if (other === undefined) return;
  const { name, restored } = other;
  let what = `revision ${restored.revision}, and this would be revision ${revision}`;
  if (restored.token === token) what = `a cluster of ${restored.members}, and this would be one of ${members}`;
  else if (restored.revision === revision)
    what = `revision ${revision}, but the backups here have different data for it`;
  throw new AdminError(
    `${name} has been restored to ${what}. Members with different data cannot form a cluster, so nothing was changed. To restore the same data as ${name}: etcdctl restore --like ${name}`,
  );
}
