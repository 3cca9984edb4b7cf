// `member/MOVED`: new peer URLs of members whose machines were moved while all of them were down. `etcdctl cluster move
// --offline` writes it, and the member uses it until the cluster has recorded the new URLs.
import { join } from "node:path";
import { jsonMarker, type MarkerFile, markerNames } from "../../../platform/base/index.ts";
import { type HostMarkerOptions, hostMarker } from "./host-marker.ts";

/** One member's recorded peer URLs and their replacements. */
export interface MovedPeer {
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Temporary URLs for one of the members that swap URLs, as no two members may have the same ones. */
  readonly via?: readonly string[];
}

/** The keys are member IDs in hexadecimal. */
export type MovedPeers = Readonly<Record<string, MovedPeer>>;

const format = jsonMarker<MovedPeers>((moved) =>
  Object.entries(moved).every(
    ([id, { from, to, via = [] }]) =>
      /^[0-9a-f]{1,16}$/.test(id) && [...from, ...to, ...via].every((url) => URL.canParse(url)),
  ),
);

export function movedPeersMarker(dataDir: string, options: HostMarkerOptions = {}): MarkerFile<MovedPeers> {
  return hostMarker(join(dataDir, "member", markerNames.moved), { ...options, format });
}

/**
 * Undefined if no machine has moved.
 * @throws {Error} for a damaged file, or the system's error
 */
export async function readMovedPeers(dataDir: string): Promise<MovedPeers | undefined> {
  const marker = movedPeersMarker(dataDir);
  const moved = await marker.read();
  if (moved !== "damaged") return moved;
  throw new Error(`${marker.path} is damaged: run "etcdctl cluster move --offline" again`);
}
