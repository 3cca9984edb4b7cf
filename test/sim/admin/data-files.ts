// Copies a member's files between a real directory, where commands use them, and the simulated disk of its member.
// Real files are accessed synchronously, so that virtual time does not depend on them.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeFile } from "../../../src/platform/base/index.ts";
import type { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { dirs } from "../world/machine.ts";

/** A restored WAL has a few entries, followed by preallocated zeros. */
const walBytesMax = 64 << 10;

export async function copyToDisk(member: string, disk: MemoryDisk): Promise<void> {
  const copy = async (from: string, to: string): Promise<void> => {
    await disk.makeDirectory(to);
    for (const entry of readdirSync(from, { withFileTypes: true })) {
      const [source, target] = [join(from, entry.name), join(to, entry.name)];
      if (entry.isDirectory()) await copy(source, target);
      else await writeFile(disk, target, readFileSync(source).subarray(0, to === dirs.wal ? walBytesMax : undefined));
    }
    for (let path = to; path !== "/"; path = dirname(path)) await disk.syncDirectory(dirname(path));
  };
  for (const [name, path] of Object.entries(dirs)) await copy(join(member, name), path);
}

export async function copyFromDisk(running: MemoryDisk, member: string): Promise<void> {
  const disk = running.crashed({ unsynced: "kept" });
  const copy = async (from: string, to: string): Promise<void> => {
    mkdirSync(to, { recursive: true });
    for (const { name, isDirectory } of await disk.readDirectory(from)) {
      if (isDirectory) await copy(join(from, name), join(to, name));
      else writeFileSync(join(to, name), await disk.readFile(join(from, name)));
    }
  };
  for (const [name, path] of Object.entries(dirs)) {
    rmSync(join(member, name), { recursive: true, force: true });
    await copy(path, join(member, name));
  }
}
