import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { FileOperation } from "./trace.ts";

const chunkBytes = 64 * 1024;
const zeros = Buffer.alloc(chunkBytes);

/**
 * Operations that would have created this directory with its content, and synced it: a recording can begin with them.
 */
export function operationsToCreate(path: string): FileOperation[] {
  const inode = statSync(path).ino;
  const below = readdirSync(path, { withFileTypes: true }).flatMap((entry) => {
    const place = join(path, entry.name);
    return entry.isDirectory() ? operationsToCreate(place) : operationsWriting(place);
  });
  return [{ kind: "make-directory", atMs: 0, path, inode }, ...below, ...syncOf(inode)];
}

function operationsWriting(path: string): FileOperation[] {
  const bytes = readFileSync(path);
  const inode = statSync(path).ino;
  const writes: FileOperation[] = [];
  for (let offset = 0; offset < bytes.length; offset += chunkBytes) {
    const chunk = bytes.subarray(offset, offset + chunkBytes);
    const { length } = chunk;
    const written = chunk.equals(zeros.subarray(0, length)) ? undefined : chunk;
    writes.push({ kind: "write", atMs: 0, inode, offset, length, bytes: written });
  }
  return [{ kind: "create", atMs: 0, path, inode }, ...writes, ...syncOf(inode)];
}

function syncOf(inode: number): FileOperation[] {
  // No other sync is running at that point, so that this one needs no unique number.
  const sync = { atMs: 0, inode, sync: 0, dataOnly: false };
  return [
    { kind: "sync-begins", ...sync },
    { kind: "sync-ends", ...sync },
  ];
}
