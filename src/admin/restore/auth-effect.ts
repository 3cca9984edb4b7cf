// Predicts what a restore does to authentication. Users and permissions come from the snapshot alone.
import { dirname, join } from "node:path";
import type { AuthState } from "../../store/datadir/index.ts";
import { isSameAuth, readBackupAuth } from "../backup/auth-state.ts";
import { newestBackup } from "../backup/backup-directory.ts";
import { readRecorderState } from "../backup/state-files.ts";

/** With `off` and `may revert`, the cluster's current state is unknown. */
export type AuthEffect = "none" | "turns off" | "off" | "turns on" | "reverts" | "may revert";

/** @param current - undefined if the cluster does not respond */
export async function predictAuthEffect(snapshot: string, current: AuthState | undefined): Promise<AuthEffect> {
  const restored = await readBackupAuth(snapshot);
  // The restore reports why the snapshot is unreadable.
  if (restored === undefined) return "may revert";
  const known = current ?? (await recallAuth(dirname(snapshot)));
  if (!restored.isEnabled && known?.isEnabled) return "turns off";
  if (!restored.isEnabled && current === undefined) return "off";
  if (restored.isEnabled && current?.isEnabled === false) return "turns on";
  if (known !== undefined && !isSameAuth(restored, known)) return "reverts";
  return current === undefined ? "may revert" : "none";
}

/** The last state that the backup directory knows. It can show that users have changed, but not that they have not. */
async function recallAuth(directory: string): Promise<AuthState | undefined> {
  const newest = await newestBackup(directory).catch(() => undefined);
  if (newest === undefined) return undefined;
  const recorder = await readRecorderState(directory);
  return (recorder?.backup === newest.name ? recorder.auth : undefined) ?? readBackupAuth(join(directory, newest.name));
}
