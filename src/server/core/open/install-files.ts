// Exchanges a member's files for their replacements, which were built in a subdirectory of each directory because those
// may be mount points. Once the journal says so, every start finishes the exchange before it reads any data.
import { type Disk, removeTree } from "../../../platform/base/index.ts";
import { listAsidePaths, moveAside } from "../../../store/backend/index.ts";
import { moveLogAside, removeLogAside } from "../../../store/wal/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import type { Repair } from "../repair/repair.ts";
import type { PendingRepair } from "../repair/repair-journal.ts";

export function stagingDirs({ wal, snap, store }: MemberDirs): MemberDirs {
  return { wal: `${wal}/repaired`, snap: `${snap}/repaired`, store: `${store}/repaired` };
}

export async function removeStaged(disk: Disk, dirs: MemberDirs): Promise<void> {
  for (const path of Object.values(stagingDirs(dirs))) await removeTree(disk, path);
}

/** Removes the backend that the previous repair has replaced. */
export async function removeBackendAside(disk: Disk, { store }: MemberDirs): Promise<void> {
  for (const path of listAsidePaths(store)) await removeTree(disk, path);
}

/** The replacements must be durable: a backend if `discardsBackend` is set, and a WAL if `isLogLost` is. */
export async function installFiles(repair: Repair, pending: PendingRepair): Promise<void> {
  const { disk, dirs } = repair.deps;
  if (pending.discardsBackend) await removeBackendAside(disk, dirs);
  if (pending.isLogLost) await removeLogAside(disk, dirs);
  await repair.journal.setPending({ ...pending, install: "out" });
  await resumeInstall(repair);
}

/** Does nothing unless an exchange has begun. */
export async function resumeInstall(repair: Repair): Promise<void> {
  const { journal } = repair;
  const { disk, dirs, logger } = repair.deps;
  const { pending } = journal;
  if (pending?.install === undefined) return;
  // A killed process may not have synced the journal, or its renames.
  await journal.setPending(pending);
  const parts = [
    ...(pending.discardsBackend ? ["store" as const] : []),
    ...(pending.isLogLost ? (["snap", "wal"] as const) : []),
  ];
  if (pending.install === "out") {
    const path = pending.discardsBackend ? await moveAside(disk, dirs.store) : undefined;
    if (path !== undefined) logger.warn("moved the damaged store aside", { path });
    if (pending.isLogLost) await moveLogAside(disk, dirs);
    for (const part of parts) await disk.syncDirectory(dirs[part]);
    await journal.setPending({ ...pending, install: "in" });
  }
  for (const part of parts) {
    const [from, to] = [stagingDirs(dirs)[part], dirs[part]];
    if (!(await disk.exists(from))) continue;
    for (const { name } of await disk.readDirectory(from)) await disk.rename(`${from}/${name}`, `${to}/${name}`);
    for (const directory of [to, from]) await disk.syncDirectory(directory);
  }
  const { cause, peers } = pending;
  await journal.setPending({ cause, peers, discardsBackend: false, isDiverged: false, isLogLost: false });
  await removeStaged(disk, dirs);
  await repair.count(cause);
}
