import type { Clock, Disk, ReadOnlyDisk, ReadOnlyFile } from "../../../platform/base/index.ts";

interface ScrubPace {
  readonly clock: Clock;
  readonly bytesPerMs: number;
  isStopped(): boolean;
}

/**
 * A view of the disk for scrubbing. It reads at a limited rate, and past the kernel's cache, which would hide damage
 * on the medium until the next boot.
 */
export function scrubDisk(disk: Disk, { clock, bytesPerMs, isStopped }: ScrubPace): ReadOnlyDisk {
  const open = async (path: string): Promise<ReadOnlyFile> => {
    const file = await disk.open(path, "uncached");
    const read = async (into: Buffer, position: number): Promise<number> => {
      const count = await file.read(into, position);
      await new Promise<void>((resolve) => clock.after(count / bytesPerMs, resolve));
      if (isStopped()) throw new Error("the member has stopped");
      return count;
    };
    return { read, size: () => file.size(), close: () => file.close() };
  };
  return {
    open,
    readDirectory: (path) => disk.readDirectory(path),
    async readFile(path) {
      const file = await open(path);
      try {
        const bytes = Buffer.allocUnsafeSlow(await file.size());
        return bytes.subarray(0, await file.read(bytes, 0));
      } finally {
        await file.close();
      }
    },
  };
}
