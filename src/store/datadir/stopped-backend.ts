// Opening a backend cuts LevelDB's logs at a gap, and deletes the segments that the rest described. A member then
// replays its WAL. An offline tool does not, so it checks first that nothing would be dropped.

import type { Entry } from "../../raft/index.ts";
import { type Backend, findBackendGap, inspectBackend, NewerFormatError, openLevelBackend } from "../backend/index.ts";
import { decodeLogRequest } from "../snapshot/index.ts";
import { readPastDamage, SnapshotFiles } from "../wal/index.ts";
import type { MemberTools } from "./data-dir.ts";
import { memberPaths } from "./layout/index.ts";
import { isWrite } from "./written-since-restore.ts";

interface StoppedBackend {
  readonly store: string;
  /** The directory with the member's raft snapshots, if it is known. */
  readonly snap: string | undefined;
  /** A copy of `store` that is read in its place. */
  readonly copy?: string;
}

/** Changes nothing. @throws {Error} if the backend is unusable, or would open at an older state than it once had */
export async function checkBackendIsWhole(
  { store, snap, copy: dir = store }: StoppedBackend,
  tools: MemberTools,
): Promise<void> {
  const { disk, clock, logger } = tools;
  const refuse = (reason: string): Error =>
    new Error(
      `Cannot use the backend at ${store}: ${reason.replaceAll(dir, () => store)}; start the member once, so that it recovers, or save the undamaged keys with "etcdutl snapshot salvage"`,
    );
  const found = await inspectBackend(disk, { dir, uncached: disk, isThorough: false });
  if (found.kind === "newer") throw new NewerFormatError(found.format);
  if (found.kind === "unusable") throw refuse(found.cause);
  const gap = await findBackendGap(disk, dir);
  if (gap !== undefined) throw refuse(gap);
  if (snap === undefined || !(await disk.exists(snap))) return;
  const index = found.kind === "usable" ? found.position.index : 0;
  const snapshotIndex = (await new SnapshotFiles(disk, { dir: snap, clock, logger }).newestIndex()) ?? 0;
  if (index < snapshotIndex) throw refuse(`it ends at index ${index}, before the raft snapshot at ${snapshotIndex}`);
}

/** Opens a stopped member's own backend, to change it. The caller holds the lock of the data directory. */
export async function openBackendInPlace(dataDir: string, tools: MemberTools): Promise<Backend> {
  const { store, snap } = memberPaths(dataDir);
  await checkBackendIsWhole({ store, snap }, tools);
  let isAnnounced = false;
  const onMigration = (): void => {
    if (!isAnnounced) tools.logger.warn(`migrating ${store} to data format 3, which release 1.0 cannot open`);
    isAnnounced = true;
  };
  return openLevelBackend({ path: store, disk: tools.disk, onMigration });
}

/**
 * Whether the WAL has entries that would still change the backend's data, or may have lost such entries. They need not
 * be committed here: the other members may have applied them. @throws {WalMissingError}
 */
export async function hasUnappliedWrites(
  { backend, wal }: { readonly backend: Backend; readonly wal: string },
  { disk, clock }: MemberTools,
): Promise<boolean> {
  const { entries, loss } = await readPastDamage(disk, { dir: wal, clock, start: backend.consistentIndex });
  return loss === "entries" || entries.some((entry) => isWrite(entry) || expiresV2Keys(entry));
}

function expiresV2Keys(entry: Entry): boolean {
  const found = decodeLogRequest(entry);
  return found?.kind === "v2" && found.request.method === "SYNC";
}
