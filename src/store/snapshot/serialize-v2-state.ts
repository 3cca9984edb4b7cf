import type { Clock } from "../../platform/base/index.ts";
import { Slicer } from "../../platform/base/index.ts";
import type { BackendSnapshot } from "../backend/index.ts";
import { loadV2Store, snapshotJson, unixNs } from "../v2store/index.ts";

/** Chunk size for building the serialized v2 store. */
const pieceBytes = 64 * 1024;

/** The v2 store as members up to 3.5 read it from a snapshot. @param clusterNode - see `encodeV2Cluster` */
export async function serializeV2State(
  snapshot: Pick<BackendSnapshot, "entries">,
  { clusterNode, clock }: { readonly clusterNode: string; readonly clock: Clock },
): Promise<Buffer> {
  const backend = {
    entries: (bucket: "v2store") => snapshot.entries(bucket),
    put: () => undefined,
    delete: () => undefined,
  };
  const store = await loadV2Store({ backend, nowNs: () => unixNs(clock) });
  const slicer = new Slicer(clock);
  const pieces: Buffer[] = [];
  let text = "";
  for (const piece of snapshotJson(store, clusterNode)) {
    text += piece;
    if (text.length < pieceBytes) continue;
    pieces.push(Buffer.from(text));
    text = "";
    if (slicer.isDue) await slicer.pause();
  }
  return Buffer.concat([...pieces, Buffer.from(text)]);
}
