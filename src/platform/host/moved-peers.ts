// `member/MOVED`: new peer URLs of members whose machines were moved while all of them were down. `etcdctl cluster move
// --offline` writes it, and the member uses it until the cluster has recorded the new URLs.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";

/** One member's recorded peer URLs and their replacements. */
export interface MovedPeer {
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Temporary URLs for one of the members that swap URLs, as no two members may have the same ones. */
  readonly via?: readonly string[];
}

/** The keys are member IDs in hexadecimal. */
export type MovedPeers = Readonly<Record<string, MovedPeer>>;

export function movedPeersPath(dataDir: string): string {
  return join(dataDir, "member", "MOVED");
}

/**
 * Undefined if no machine has moved.
 * @throws {Error} for a damaged file, or the system's error
 */
export async function readMovedPeers(dataDir: string): Promise<MovedPeers | undefined> {
  const path = movedPeersPath(dataDir);
  const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw error;
  });
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text) as MovedPeers;
  } catch (error) {
    throw new Error(`${path} is damaged: run "etcdctl cluster move --offline" again`, { cause: error });
  }
}

export async function forgetMovedPeers(dataDir: string): Promise<void> {
  await rm(movedPeersPath(dataDir), { force: true });
}
