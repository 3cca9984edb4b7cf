// A cluster file holds what new machines need, besides the data, to rebuild the cluster. It contains the CA's key, so
// it exists only as an encrypted copy, named after the newest backup:
//
//   etcd-<time>-r<revision>.v<number>-<digest>.cluster.age
//
// It is JSON: { members: [{ name, peerUrls, clientUrls, isLearner }], caState, settings, backups }. Release 1.0
// wrote no version, and its names sort before those with one.

import { createHash } from "node:crypto";
import { readTrusted } from "../../platform/host/index.ts";
import { type Backup, parseStem } from "./backup-directory.ts";
import { backupStem } from "./change-file.ts";
import { encryptedSuffix } from "./encryption.ts";
import type { BackupTarget } from "./find-sources.ts";
import type { ClusterView, RememberedMember } from "./state-files.ts";

export interface ClusterFile {
  readonly members: readonly Omit<RememberedMember, "id">[];
  /** The text of authority.json; absent if the machine could not read one. */
  readonly caState?: string;
  /** The operator's settings for the machine's member. Absent if there are none, and in files of release 1.0. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The variables of backup.conf that do not concern the bucket. Absent in files of release 1.4 and earlier. */
  readonly backups?: Readonly<Record<string, string>>;
}

export type MachineFacts = Pick<BackupTarget, "sharedCaFile" | "settings" | "memberName" | "backups">;

const suffix = `.cluster${encryptedSuffix}`;

/** The cluster files among these copies, the newest last. */
export function selectClusterFiles(copies: Iterable<string>): string[] {
  return [...copies].filter((name) => name.endsWith(suffix) && parseStem(name) !== undefined).sort();
}

/** Returns the name of the backup's newest cluster file if the text is unchanged, or else that of the next version. */
export function nameClusterFile(
  text: string,
  { backup, copies }: { backup: Backup; copies: Iterable<string> },
): string {
  const prefix = `${backupStem(backup.name)}.v`;
  const ending = `-${createHash("sha256").update(text).digest("hex").slice(0, 12)}${suffix}`;
  const last = selectClusterFiles(copies).findLast((name) => name.startsWith(prefix));
  if (last?.endsWith(ending)) return last;
  const number = (Number.parseInt(last?.slice(prefix.length) ?? "", 10) || 0) + 1;
  return prefix + String(number).padStart(6, "0") + ending;
}

export async function formatClusterFile(
  view: ClusterView | undefined,
  { sharedCaFile, settings = {}, backups }: MachineFacts,
): Promise<string> {
  const members = (view?.members ?? []).map(({ id: _, ...member }) => member);
  const caState = sharedCaFile && (await readCa(sharedCaFile));
  return JSON.stringify({ members, caState, ...(Object.keys(settings).length > 0 && { settings }), backups });
}

/** Returns undefined if the file is missing or inaccessible, as it is when the cluster uses an offline CA. */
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
