// A repair builds its replacements in a subdirectory of each directory, because those may be mount points.
import { dirname } from "node:path";
import { type Disk, removeTree } from "../../../platform/base/index.ts";
import { repaired } from "../../../store/datadir/state/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";

export function stagingDirs({ wal, snap, store }: MemberDirs): MemberDirs {
  return { wal: `${wal}/${repaired}`, snap: `${snap}/${repaired}`, store: `${store}/${repaired}` };
}

export function listStaged(dirs: MemberDirs): string[] {
  return [...Object.values(stagingDirs(dirs)), `${dirname(dirs.snap)}/${repaired}`];
}

export async function removeStaged(disk: Disk, dirs: MemberDirs): Promise<void> {
  for (const path of listStaged(dirs)) await removeTree(disk, path);
}
