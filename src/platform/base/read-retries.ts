import { isUnreadable } from "./disk-errors.ts";
import type { Clock, Disk, DiskFile } from "./ports.ts";
import { sleep } from "./sleep.ts";

/** The pauses before the retries. They stay below an election timeout, because applying an entry may wait for them. */
const pausesMs = [10, 50, 250];

/**
 * Wraps a disk so that a read which the medium fails is repeated. Callers may take the error that remains for damage.
 * Writes are never repeated: after a failed sync, the kernel may have dropped the data.
 */
export function withReadRetries(disk: Disk, clock: Pick<Clock, "after">): Disk {
  const retry = <Result>(read: () => Promise<Result>, attempt = 0): Promise<Result> =>
    read().catch(async (error: unknown) => {
      if (attempt === pausesMs.length || !isUnreadable(error)) throw error;
      await sleep(clock, pausesMs[attempt]!);
      return retry(read, attempt + 1);
    });
  const wrap = (file: DiskFile): DiskFile => ({
    read: (into, position) => retry(() => file.read(into, position)),
    write: (bytes, position) => file.write(bytes, position),
    writeDurable: (bytes, position) => file.writeDurable(bytes, position),
    sync: () => file.sync(),
    truncate: (length) => file.truncate(length),
    size: () => file.size(),
    close: () => file.close(),
  });
  return {
    async open(path, mode) {
      const open = (): Promise<DiskFile> => disk.open(path, mode);
      return wrap(await (mode === "create" || mode === "bulk" ? open() : retry(open)));
    },
    readFile: (path) => retry(() => disk.readFile(path)),
    readDirectory: (path) => retry(() => disk.readDirectory(path)),
    exists: (path) => retry(() => disk.exists(path)),
    sizeOf: (path) => retry(() => disk.sizeOf(path)),
    freeBytes: (path) => disk.freeBytes(path),
    makeDirectory: (path) => disk.makeDirectory(path),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (path) => disk.syncDirectory(path),
  };
}
