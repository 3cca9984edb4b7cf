// The files of a store in `/store`, for tests that examine or damage them.
import type { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import type { Backend } from "../backend.ts";
import { isSegment } from "../database-files.ts";

export async function listSegmentFiles(disk: MemoryDisk): Promise<string[]> {
  const names = (await disk.readDirectory("/store")).map(({ name }) => name);
  return names.filter(isSegment).sort();
}

/** The names that `listSegmentFiles` must return if no file is missing and none has leaked. */
export function listSegmentNames({ history }: Pick<Backend, "history">): string[] {
  return history.segments.map(({ file }) => file.name).sort();
}

/** The names of the files that contain the text. */
export async function findInFiles(disk: MemoryDisk, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const { name } of await disk.readDirectory("/store")) {
    if ((await disk.readFile(`/store/${name}`)).includes(text)) found.push(name);
  }
  return found;
}

/** Replaces the content in place, so that a backend that has the file open sees the change. */
export async function changeFile(disk: MemoryDisk, name: string, change: (bytes: Buffer) => Buffer): Promise<void> {
  const bytes = change(await disk.readFile(`/store/${name}`));
  const file = await disk.open(`/store/${name}`, "existing");
  await file.truncate(0);
  await file.write(bytes, 0);
  await file.close();
}

export function flipBit(at: number): (bytes: Buffer) => Buffer {
  return (bytes) => bytes.fill(bytes[at]! ^ 1, at, at + 1);
}

/** Resolves when the garbage collection that was requested so far has ended. It no longer pauses. */
export function whenCollected(backend: Backend): Promise<void> {
  return backend.withoutGarbageCollection(() => Promise.resolve());
}

/** Delays the next operation of this kind on a segment until `resume` is called. */
export function stallSegment(disk: MemoryDisk, kind: "read" | "write" | "sync", name = ".seg") {
  const reached = Promise.withResolvers<void>();
  const resumed = Promise.withResolvers<undefined>();
  disk.configure({
    onOperation: (operation) => {
      if (operation.kind !== kind || !operation.path.endsWith(name)) return undefined;
      disk.configure({});
      reached.resolve();
      return resumed.promise;
    },
  });
  return { reached: reached.promise, resume: () => resumed.resolve(undefined) };
}
