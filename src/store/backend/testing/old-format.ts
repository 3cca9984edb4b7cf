// Databases as release 1.0 and earlier versions wrote them: see `migrate.ts`.
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { type BackendSnapshot, type Bucket, type ConsistentIndex, storedBuckets } from "../backend.ts";
import type { LevelOperation } from "../level-port.ts";
import { encodePosition } from "../position.ts";
import { cutBlocks } from "../segments/records.ts";
import { MemoryCommits, memoryEngine } from "./memory-level.ts";

/** Collects the key-values of one generation. */
export class OldDatabase {
  readonly operations: LevelOperation[] = [];
  readonly #generation: number;

  constructor(generation: number) {
    this.#generation = generation;
    if (generation > 0) this.operations.push({ type: "put", key: Buffer.of(0), value: Buffer.of(generation) });
  }

  put(bucket: Bucket, key: Buffer, value: Buffer): void {
    const prefix = Buffer.of(16 * this.#generation + storedBuckets.indexOf(bucket) + 1);
    this.operations.push({ type: "put", key: Buffer.concat([prefix, key]), value });
  }

  /** The key of a page is the revision of its first record. Only format 2 has marks. */
  putPage(records: Buffer, mark?: ConsistentIndex): void {
    const key = records.subarray(0, 12);
    this.put("key", key, records);
    if (mark === undefined) return;
    const position = Buffer.concat(encodePosition(mark).map(({ value }) => value));
    this.put("key", Buffer.concat([key, Buffer.from("\0consistent_index")]), position);
  }

  putPosition(position: ConsistentIndex): void {
    for (const { key, value } of encodePosition(position)) this.put("meta", key, value);
  }
}

/** The files that release 1.0 would send for this content, as the memory backend reads them. */
export async function convertToOldFiles(snapshot: BackendSnapshot): Promise<Map<string, Buffer>> {
  const old = new OldDatabase(0);
  for (const bucket of storedBuckets) {
    for await (const chunk of snapshot.entries(bucket)) for (const { key, value } of chunk) old.put(bucket, key, value);
  }
  old.putPosition({ index: 1, term: 1 });
  for await (const chunk of snapshot.records()) {
    for (const page of cutBlocks(chunk)) old.putPage(page, snapshot.consistentIndex);
  }
  const disk = new MemoryDisk();
  await disk.makeDirectory("/sent");
  const medium = { beforeWrite: async () => undefined, takeFailure: () => undefined };
  await disk.makeDirectory("/old");
  const level = await memoryEngine({ disk, commits: new MemoryCommits(), ...medium }).open("/old", { create: true });
  await level.batch(old.operations, { sync: true });
  await level.copyTo("/sent");
  await level.close();
  return readFiles(disk, "/sent");
}

async function readFiles(disk: MemoryDisk, dir: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const { name } of await disk.readDirectory(dir)) files.set(name, await disk.readFile(`${dir}/${name}`));
  return files;
}
