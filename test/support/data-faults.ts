// Faults in a member's data directory.
import assert from "node:assert/strict";
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { hostDisk } from "../../src/platform/host/index.ts";
import { buckets, openLevelBackend, recordEnd, recordIsTombstone } from "../../src/store/backend/index.ts";

export function listFiles(directory: string, suffix: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names
    .filter((name) => name.endsWith(suffix))
    .map((name) => join(directory, name))
    .sort();
}

/** In place, so that a running member loses none of its own writes. */
export function overwrite(path: string, position: number, bytes: Buffer): void {
  const fd = openSync(path, "r+");
  writeSync(fd, bytes, 0, bytes.length, position);
  closeSync(fd);
}

export function flipBit(path: string, position: number): void {
  overwrite(path, position, Buffer.of(readFileSync(path)[position]! ^ 1));
}

/** Flips a bit in the first record of each segment. The member may be running, and must have committed a key. */
export function damageBackend(dataDir: string): void {
  const paths = listFiles(join(dataDir, "member/store"), ".seg").filter((path) => readFileSync(path).length > 0);
  assert.notEqual(paths.length, 0, "the backend has a segment");
  for (const path of paths) flipBit(path, 20);
}

/**
 * Changes the last byte of the oldest value in a stopped member's backend, with valid checksums, as bad memory would.
 * That value must not be empty or have a lease. Members get different data from different masks.
 */
export async function divergeBackend(dataDir: string, mask = 1): Promise<void> {
  const backend = await openLevelBackend({ path: join(dataDir, "member/store"), disk: hostDisk() });
  const [snapshot, successor] = [await backend.snapshot(), await backend.successor()];
  const records = Buffer.concat(await Array.fromAsync(snapshot.records()));
  assert.ok(records.length > 0 && !recordIsTombstone(records, 0), "the history begins with a put");
  records[recordEnd(records, 0) - 1]! ^= mask;
  successor.backend.history.appendBlocks(records);
  for (const bucket of [...buckets, "v2store" as const]) {
    for await (const pairs of snapshot.entries(bucket)) {
      for (const { key, value } of pairs) successor.backend.put(bucket, key, value);
    }
  }
  successor.backend.setConsistentIndex(snapshot.consistentIndex);
  await snapshot.close();
  await successor.takeOver();
  await successor.backend.close();
}
