// Decides by age whether another backup is needed. An unchanged revision would not prove that a backup is current,
// because users, leases and v2 keys change without a new revision.
import { pathExists } from "../../platform/host/index.ts";
import { type Backup, describeBackup, newestBackup } from "./backup-directory.ts";
import { readCopyFailure } from "./state-files.ts";
import { findDoubt } from "./verification.ts";

/** The newest backup, if it is verified, younger than the limit, and its copy has not failed. */
export async function findRecentBackup(
  directory: string,
  { nowMs, ageMsMax }: { readonly nowMs: number; readonly ageMsMax: number },
): Promise<Backup | undefined> {
  if (ageMsMax <= 0 || !(await pathExists(directory))) return undefined;
  const newest = await newestBackup(directory);
  if (newest === undefined || (await findDoubt(directory, newest)) !== undefined) return undefined;
  if ((await readCopyFailure(directory)) !== undefined) return undefined;
  const ageMs = nowMs - (await describeBackup(directory, newest)).takenAtMs;
  return ageMs >= 0 && ageMs < ageMsMax ? newest : undefined;
}
