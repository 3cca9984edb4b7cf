// What new machines need besides the data. It contains the CA's key, so it exists only as an encrypted copy, named
// after the newest backup:
//
//   etcd-<time>-r<revision>.cluster.age    JSON: { members: [{ name, peerUrls, clientUrls, isLearner }], caState }
import { readTrusted } from "../../platform/host/index.ts";
import { type Backup, parseBackupName } from "./backup-directory.ts";
import { backupStem } from "./change-file.ts";
import { encryptedSuffix } from "./encryption.ts";
import type { ClusterView, RememberedMember } from "./state-files.ts";

export interface ClusterFile {
  readonly members: readonly Omit<RememberedMember, "id">[];
  /** The text of authority.json; absent if the machine could not read one. */
  readonly caState?: string;
}

const suffix = `.cluster${encryptedSuffix}`;

export function clusterFileName(backup: Backup): string {
  return backupStem(backup.name) + suffix;
}

/** The backup that the file belongs to; undefined for other files. */
export function parseClusterFileName(name: string): Backup | undefined {
  return name.endsWith(suffix) ? parseBackupName(`${name.slice(0, -suffix.length)}.db`) : undefined;
}

export async function formatClusterFile(view: ClusterView | undefined, sharedCaFile?: string): Promise<string> {
  const members = (view?.members ?? []).map(({ id: _, ...member }) => member);
  return JSON.stringify({ members, caState: sharedCaFile && (await readCa(sharedCaFile)) });
}

/** An offline CA is not there. */
async function readCa(path: string): Promise<string | undefined> {
  try {
    return (await readTrusted(path)).toString();
  } catch (error) {
    if (["ENOENT", "ENOTDIR", "EACCES"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

/** @throws {Error} that does not quote the text */
export function parseClusterFile(text: string, name: string): ClusterFile {
  try {
    const file = JSON.parse(text) as ClusterFile;
    if (file.members.every(({ peerUrls }) => peerUrls.length > 0)) return file;
  } catch {}
  throw new Error(`${name} does not contain a member list`);
}
