// Private keys must be readable by the member only. Corrects the mode with a warning; if it cannot, rejects the key.
import { chmod, stat, statfs } from "node:fs/promises";
import type { Logger } from "../base/index.ts";
import { type TlsFile, TlsFileError } from "../pem/index.ts";
import type { TlsFiles } from "./credentials.ts";

/** Bits of a mode. */
const group = 0o070;
const others = 0o007;

/** @throws {TlsFileError} If all users can read a key and this process may not change its mode. */
export async function guardKeys({ key, clientKey }: TlsFiles, logger: Logger): Promise<void> {
  for (const file of [key, clientKey]) if (file !== undefined) await guardKey(file, logger);
}

async function guardKey(file: TlsFile, logger: Logger): Promise<void> {
  const found = await stat(file.path).catch(() => undefined);
  // A missing file is reported when it is read.
  if (found === undefined) return;
  // Access for another group is left alone: programs may share the key, or the member itself reads it through the
  // group.
  const extra = found.mode & (found.gid === process.getgid!() ? group | others : others);
  if (extra === 0) return;
  const mode = (found.mode & 0o777).toString(8);
  try {
    await chmod(file.path, found.mode & 0o777 & ~extra);
    logger.warn("removed the access of other users to a private key", { ...file, mode });
  } catch (cause) {
    if ((extra & others) === 0 || (await isInMemory(file.path))) return;
    const reason = `all users of this machine can read this private key (mode ${mode}); set mode 600 and make the member's user its owner`;
    throw new TlsFileError(file, reason, { cause });
  }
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
