// Where a machine keeps the CA.
//
//   /etc/etcd/pki/authority.json   a shared CA, beside the member's certificate; belongs to the service
//   /etc/etcd/ca/authority.json    an offline CA, or in any other --ca-dir; belongs to root

import { dirname, join, resolve } from "node:path";
import { pathExists } from "../../platform/host/index.ts";
import { type CaPlace, caFileName } from "./ca-file.ts";
import { FileWriter, type WriteLog } from "./file-writer.ts";
import { certificateDirectory } from "./host-settings.ts";

export interface CertPaths {
  readonly settingsFile: string;
  /** The absolute path of the directory that holds an offline CA and the files for other machines and clients. */
  readonly caDirectory: string;
  /** Whether a new CA is offline, even in the default directory. */
  readonly isOffline?: boolean;
  readonly writeLog?: WriteLog;
}

/** @param given - If empty, the directory `ca` next to the settings file. */
export function resolveCaDirectory(settingsFile: string, given: string): string {
  return resolve(given || join(dirname(settingsFile), "ca"));
}

/** Returns where this machine's CA is stored or, if there is none, where a new CA would be created. */
export async function locateCa({
  settingsFile,
  caDirectory,
  isOffline = false,
  writeLog,
}: CertPaths): Promise<CaPlace> {
  const shared = certificateDirectory(settingsFile);
  const isShared =
    caDirectory === resolveCaDirectory(settingsFile, "") &&
    ((await hasCaIn(shared)) || !(isOffline || (await hasCaIn(caDirectory))));
  if (isShared) return { directory: shared, isShared, writer: await FileWriter.forService(writeLog) };
  return { directory: caDirectory, isShared, writer: FileWriter.forUser(writeLog) };
}

export function hasCaIn(directory: string): Promise<boolean> {
  return pathExists(join(directory, caFileName));
}

/** What the operator has to know about a new CA. */
export function describeCaPlace({ isShared }: Pick<CaPlace, "isShared">): string {
  return isShared
    ? "every member gets a copy, and the certificates of members and proxies renew themselves"
    : "keep it secret, back it up, and run etcdctl certs renew before certificates expire";
}
