// Predicts what a restore does to authentication. Users and permissions come from the snapshot alone.
import { dirname, join } from "node:path";
import type { AuthState, StoredAccounts } from "../../store/datadir/index.ts";
import { readBackupAuth } from "../backup/auth-state.ts";
import { newestBackup } from "../backup/backup-directory.ts";
import { readRecorderState } from "../backup/state-files.ts";
import { AdminError } from "../error.ts";

/** The names of the users and roles that differ between the member's data and the snapshot. */
interface AccountChanges {
  readonly returningUsers: readonly string[];
  readonly returningPasswords: readonly string[];
  /** These users get their former roles or permissions. */
  readonly revertedUsers: readonly string[];
  readonly lostUsers: readonly string[];
}

export interface AuthEffect {
  /** Whether authentication is enabled now. It is "unknown" if the member's data has no readable users. */
  readonly before: "on" | "off" | "unknown" | "no data";
  readonly after: "on" | "off";
  /** Without the current users, all those of the snapshot count as returning. */
  readonly changes: AccountChanges;
}

interface CurrentAuth {
  /** What a running member reports. */
  readonly reported: AuthState | undefined;
  /** Undefined if this machine has no member's data. */
  readonly stored: StoredAccounts | "unreadable" | undefined;
}

/** @returns undefined if the snapshot is unreadable, for which the restore reports the reason */
export async function predictAuthEffect(snapshot: string, current: CurrentAuth): Promise<AuthEffect | undefined> {
  const { readSnapshotAccounts } = await import("../../store/datadir/index.ts");
  const restored = await readSnapshotAccounts(snapshot).catch(() => undefined);
  if (restored === undefined) return undefined;
  const stored = current.stored === "unreadable" ? undefined : current.stored;
  // A member that has lost its data starts empty, so the backups may know more than it does.
  const isRecalled = (current.reported?.revision ?? stored?.revision ?? 1) === 1;
  const known = [current.reported ?? stored, isRecalled ? await recallAuth(dirname(snapshot)) : undefined];
  const without = current.stored === "unreadable" ? "unknown" : "no data";
  return {
    before: known.some((one) => one?.isEnabled) ? "on" : known[0] === undefined ? without : "off",
    after: restored.isEnabled ? "on" : "off",
    changes: compareAccounts(stored, restored),
  };
}

/** @throws {AdminError} unless the restore certainly leaves authentication enabled where it is enabled now */
export function rejectDisabling(effect: Pick<AuthEffect, "before" | "after"> | undefined): void {
  if (effect?.after !== "off" || effect.before === "off" || effect.before === "no data") return;
  const now = effect.before === "on" ? "authentication is enabled now" : "the current users cannot be read";
  throw new AdminError(
    `${now}, and the backup has authentication disabled: every client could read and change all keys. Nothing was changed. Choose a later backup, or add --disable-auth and keep clients away until you have enabled it again`,
  );
}

function compareAccounts(current: StoredAccounts | undefined, restored: StoredAccounts): AccountChanges {
  const [now, then] = [new Set(current?.userNames()), new Set(restored.userNames())];
  const kept = [...then.intersection(now)];
  const differ = (describe: (accounts: StoredAccounts, user: string) => string | undefined): string[] =>
    kept.filter((user) => describe(current!, user) !== describe(restored, user));
  return {
    returningUsers: [...then.difference(now)],
    returningPasswords: differ((accounts, user) => accounts.passwordHash(user)),
    revertedUsers: differ(describeAccess),
    lostUsers: [...now.difference(then)],
  };
}

function describeAccess(accounts: StoredAccounts, user: string): string {
  const existing = new Set(accounts.roleNames());
  const describeRole = (role: string): unknown[] =>
    (existing.has(role) && role !== "root" ? accounts.permissionsOf(role) : []).map(({ permType, key, rangeEnd }) => [
      permType,
      key.toString("hex"),
      rangeEnd.toString("hex"),
    ]);
  return JSON.stringify(accounts.rolesOf(user).map((role) => [role, describeRole(role)]));
}

/** The last state that the backup directory knows. */
async function recallAuth(directory: string): Promise<AuthState | undefined> {
  const newest = await newestBackup(directory).catch(() => undefined);
  if (newest === undefined) return undefined;
  const recorder = await readRecorderState(directory);
  return (recorder?.backup === newest.name ? recorder.auth : undefined) ?? readBackupAuth(join(directory, newest.name));
}
