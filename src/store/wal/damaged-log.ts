// What remains to be done with a WAL that cannot be opened. Its files stay in their directories, which may be mount
// points, under another name.
import type { Clock, Disk } from "../../platform/base/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { listSegments, walkSegments } from "./segments.ts";

const suffix = ".damaged";

interface LogDirs {
  readonly wal: string;
  readonly snap: string;
}

/** The metadata of the newest segment in which it is intact. */
export async function salvageMetadata(
  disk: Disk,
  { dir, clock }: { readonly dir: string; readonly clock: Clock },
): Promise<Buffer | undefined> {
  for (const segment of (await listSegments(disk, dir)).reverse()) {
    let metadata: Buffer | undefined;
    const visit = ({ type, bytes, dataStart, dataEnd }: RecordView): undefined => {
      if (type === recordTypes.metadata) metadata ??= Buffer.from(bytes.subarray(dataStart, dataEnd));
    };
    await walkSegments(disk, { segments: [segment], clock, visit });
    if (metadata !== undefined) return metadata;
  }
  return undefined;
}

/** Renames all segments and snapshot files, durably. A file that an interrupted attempt has renamed is kept. */
export async function moveLogAside(disk: Disk, { wal, snap }: LogDirs): Promise<void> {
  for (const dir of [wal, snap]) {
    for (const path of await listFiles(disk, dir, /\.(wal|snap)$/)) {
      await ((await disk.exists(path + suffix)) ? disk.remove(path) : disk.rename(path, path + suffix));
    }
    await disk.syncDirectory(dir);
  }
}

/** Removes what `moveLogAside` has kept. */
export async function removeLogAside(disk: Disk, { wal, snap }: LogDirs): Promise<void> {
  for (const dir of [wal, snap]) {
    for (const path of await listFiles(disk, dir, /\.(wal|snap)\.damaged$/)) await disk.remove(path);
  }
}

async function listFiles(disk: Disk, dir: string, pattern: RegExp): Promise<string[]> {
  const entries = (await disk.exists(dir)) ? await disk.readDirectory(dir) : [];
  return entries.filter(({ name }) => pattern.test(name)).map(({ name }) => `${dir}/${name}`);
}
