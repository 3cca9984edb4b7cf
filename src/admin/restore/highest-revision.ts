// How far the backups have seen the revision go. The names of their files tell, so nothing is downloaded or decrypted.
import { errorMessage } from "../../platform/base/index.ts";
import { findOwner, pathExists } from "../../platform/host/index.ts";
import { listBackups } from "../backup/backup-directory.ts";
import { openCopyStore } from "../backup/copies.ts";
import { listChangeFiles } from "../backup/recorded.ts";
import { listClaims } from "../backup/series.ts";
import { type BackupLookup, locateBackups } from "./find-point.ts";
import { listCopiedSources } from "./point-sources.ts";

/** Never fails: the restore point is found already, and what cannot be listed must not prevent its restore. */
export async function findHighestRevision(lookup: BackupLookup): Promise<number> {
  // The search for the restore point warns about the settings.
  const quiet = { ...lookup, onWarning() {} };
  const skip = (error: unknown): number[] => {
    const advice = "if they have a higher revision than the restore continues at, restore again with --raise-to";
    lookup.onWarning(`some backups cannot be listed: ${errorMessage(error)}; ${advice}`);
    return [];
  };
  const revisions = [...(await listLocal(quiet).catch(skip)), ...(await listCopied(quiet).catch(skip))];
  return revisions.reduce((a, b) => Math.max(a, b), 0);
}

async function listLocal(lookup: BackupLookup): Promise<number[]> {
  const { directory } = await locateBackups({ ...lookup, isLocal: true });
  if (!(await pathExists(directory))) return [];
  return [
    ...(await listBackups(directory)).map(({ revision }) => revision),
    ...(await listChangeFiles(directory)).map(({ firstRevision }) => firstRevision - 1),
  ];
}

async function listCopied(lookup: BackupLookup): Promise<number[]> {
  const { copies, directory } = await locateBackups(lookup);
  if (copies === undefined) return [];
  const store = await openCopyStore(copies, await findOwner(directory));
  const sources = await listCopiedSources(store, { claims: await listClaims(store), directory });
  return sources.flatMap(({ backups, listedRevision }) => [listedRevision, ...backups.map(({ revision }) => revision)]);
}
