import { stat, statfs } from "node:fs/promises";
import type { Logger } from "../base/index.ts";
import type { TlsFile } from "../pem/index.ts";
import type { TlsFiles } from "./credentials.ts";

/** The read permission bits of a file mode. */
const readByGroup = 0o040;
const readByOthers = 0o004;

/** Warns about private keys that other users can read. The mode is not changed, as other programs may share the key. */
export async function warnAboutSharedKeys({ key, clientKey }: TlsFiles, logger: Logger): Promise<void> {
  for (const file of [key, clientKey]) {
    // A missing file is reported when it is read.
    if (file !== undefined) await warnIfShared(file, logger).catch(() => undefined);
  }
}

async function warnIfShared(file: TlsFile, logger: Logger): Promise<void> {
  const { mode, uid } = await stat(file.path);
  const isPublic = (mode & readByOthers) !== 0;
  // If another user owns the key, the member itself reads it through the group.
  const isShared = (mode & readByGroup) !== 0 && uid === process.geteuid!();
  if (!(isPublic || isShared) || (await isInMemory(file.path))) return;
  const readers = isPublic ? "all users of this machine" : "the members of its group";
  logger.warn(`${readers} can read this private key`, { ...file, mode: (mode & 0o777).toString(8) });
}

/** From statfs(2): tmpfs and ramfs. */
const memoryFileSystems: ReadonlySet<number> = new Set([0x01021994, 0x858458f6]);

/**
 * Kubernetes secrets and systemd credentials are in memory, and accessible to the service only, whatever their mode.
 */
async function isInMemory(path: string): Promise<boolean> {
  const { type } = await statfs(path);
  return memoryFileSystems.has(type);
}
