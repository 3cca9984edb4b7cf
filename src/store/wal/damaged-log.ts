// This file handles a WAL that is too damaged to open. Its files are renamed individually, because their directories
// may be mount points.
import { type Clock, type Disk, isUnreadable } from "../../platform/base/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { sectorBytes } from "./limits.ts";
import { SegmentScan } from "./segment-scan.ts";
import { listSegments } from "./segments.ts";

const suffix = ".damaged";

interface LogDirs {
  readonly wal: string;
  readonly snap: string;
}

/** Returns the cluster and member metadata from the newest segment whose metadata record is intact. */
export async function salvageMetadata(
  disk: Disk,
  { dir, clock }: { readonly dir: string; readonly clock: Clock },
): Promise<Buffer | undefined> {
  for (const segment of (await listSegments(disk, dir)).reverse()) {
    let metadata: Buffer | undefined;
    const visit = ({ type, bytes, dataStart, dataEnd }: RecordView): undefined => {
      if (type === recordTypes.metadata) metadata ??= Buffer.from(bytes.subarray(dataStart, dataEnd));
    };
    try {
      const file = await disk.open(segment.path, "existing");
      const firstSector = { read: file.read.bind(file), size: async () => sectorBytes, close: () => file.close() };
      await new SegmentScan(firstSector, { clock, crc: undefined, visit }).run().finally(firstSector.close);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
    if (metadata !== undefined) return metadata;
  }
  return undefined;
}

/** Renames all segments and snapshot files, durably. It can be repeated after a crash. */
export async function moveLogAside(disk: Disk, { wal, snap }: LogDirs): Promise<void> {
  for (const dir of [wal, snap]) {
    for (const path of await listFiles(disk, dir, /\.(wal|snap)$/)) {
      await disk.rename(path, path + suffix);
    }
    await disk.syncDirectory(dir);
  }
}

/** Removes what `moveLogAside` has kept. */
export async function removeLogAside(disk: Disk, { wal, snap }: LogDirs): Promise<void> {
  for (const dir of [wal, snap]) {
    for (const path of await listFiles(disk, dir, /\.(wal|snap)\.damaged$/)) await disk.remove(path);
    await disk.syncDirectory(dir);
  }
}

async function listFiles(disk: Disk, dir: string, pattern: RegExp): Promise<string[]> {
  const entries = (await disk.exists(dir)) ? await disk.readDirectory(dir) : [];
  return entries.filter(({ name }) => pattern.test(name)).map(({ name }) => `${dir}/${name}`);
}
