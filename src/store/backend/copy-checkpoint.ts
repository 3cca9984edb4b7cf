import type { Disk } from "../../platform/base/index.ts";
import { receivedBlockBytes } from "./limits.ts";
import { ReceivedFiles } from "./received-files.ts";
import type { SharedFiles } from "./shared-files.ts";

/** Durably copies a backend into an empty directory, where it can be opened. */
export async function copyCheckpoint(
  checkpoint: SharedFiles,
  { disk, dir }: { readonly disk: Disk; readonly dir: string },
): Promise<void> {
  const [copy, block] = [new ReceivedFiles(disk, dir), Buffer.allocUnsafe(receivedBlockBytes)];
  try {
    for (const { name, sizeBytes } of checkpoint.files) {
      await copy.begin(name);
      const file = await checkpoint.open(name);
      try {
        for (let at = 0; at < sizeBytes; at += block.length) {
          const part = block.subarray(0, Math.min(block.length, sizeBytes - at));
          if ((await file.read(part, at)) < part.length) throw new Error(`Cannot copy ${name}: it ends early`);
          await copy.write(part);
        }
      } finally {
        await file.close();
      }
      await copy.end();
    }
    await copy.allDurable();
  } catch (error) {
    await copy.close();
    throw error;
  }
  await disk.syncDirectory(dir);
}
