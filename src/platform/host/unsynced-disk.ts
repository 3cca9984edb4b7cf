import type { Disk, DiskFile } from "../base/index.ts";

/**
 * Wraps a disk so that it skips all syncs, for `--unsafe-no-fsync`. If the machine crashes, data that the kernel has
 * not written yet is lost, even if it was acknowledged. A crash of only the process loses nothing.
 */
export function withoutFsync(disk: Disk): Disk {
  return {
    ...disk,
    async open(path, mode) {
      return unsynced(await disk.open(path, mode));
    },
    async syncDirectory() {},
  };
}

function unsynced(file: DiskFile): DiskFile {
  return {
    write: (bytes, position) => file.write(bytes, position),
    writeDurable: (bytes, position) => file.write(bytes, position),
    read: (into, position) => file.read(into, position),
    async sync() {},
    truncate: (length) => file.truncate(length),
    size: () => file.size(),
    close: () => file.close(),
  };
}
