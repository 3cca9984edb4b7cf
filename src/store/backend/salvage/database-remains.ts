// Reads what is left of the databases in a store's directory, without changing them.
import { type Disk, isUnreadable } from "../../../platform/base/index.ts";
import type { BucketEntry, ConsistentIndex } from "../backend.ts";
import { BackendError } from "../backend-error.ts";
import { bucketNumbers, firstPrefix, type LevelBucket, levelBuckets } from "../batch.ts";
import { decodeRoot, hasValidChecksum, removeChecksum, rootKey } from "../checksums.ts";
import { isDamage } from "../damage.ts";
import { parseOldGeneration } from "../migrate.ts";
import { DatabasePointers } from "../pointers.ts";
import { findPosition } from "../position.ts";
import { readDatabase, skipBadSectors } from "../recovery/read-database.ts";
import { groupPieces } from "../segments/outline.ts";
import { decodeDescriptor } from "../segments/segment.ts";
import { formatSegmentName, parseSegmentName } from "../segments/segment-file.ts";
import type { SegmentRemains } from "./segment-remains.ts";

export interface DatabaseRemains {
  readonly position: ConsistentIndex;
  /** The key-values that have a valid checksum. */
  readonly buckets: ReadonlyMap<LevelBucket, readonly BucketEntry[]>;
  /** Buckets that may lack key-values, or have outdated and deleted ones. */
  readonly inexact: ReadonlySet<LevelBucket>;
  /** Every segment that has a file or a descriptor, in the order of their numbers. */
  readonly segments: readonly SegmentRemains[];
  /** Describes the damage in LevelDB's files. */
  readonly damage: readonly string[];
}

export const emptyDatabase: DatabaseRemains = {
  position: { index: 0, term: 0 },
  buckets: new Map(),
  inexact: new Set(),
  segments: [],
  damage: [],
};

/**
 * Returns the states that a salvage can start from. The first is the latest one of the database in use.
 * @throws {BackendError} if the format is not 3
 */
export async function readRemains(disk: Disk, dir: string): Promise<DatabaseRemains[]> {
  if (!(await disk.exists(dir)))
    return [{ ...emptyDatabase, inexact: new Set(levelBuckets), damage: [`${dir} is missing`] }];
  const pointers = new DatabasePointers(disk, dir);
  const inUse = await pointers.findInUse().catch(ignoreDamage);
  if (inUse !== undefined) {
    const found = await readStates(disk, [inUse, await pointers.findPrepared()]);
    // A missing pointer selects the first database, which may be an empty one that was replaced.
    if (inUse !== dir || found[0]!.position.index + found[0]!.segments.length > 0) return found;
  }
  const all = await readStates(disk, [dir, ...(await pointers.listNumbered())]);
  return all.sort((a, b) => b.position.index - a.position.index || b.segments.length - a.segments.length);
}

async function readStates(disk: Disk, paths: readonly (string | undefined)[]): Promise<DatabaseRemains[]> {
  const found: DatabaseRemains[] = [];
  for (const path of paths.filter((path) => path !== undefined)) {
    const latest = await readState(disk, { path, skipsDamage: true });
    // The state before a gap in LevelDB's log is consistent, and the WAL may have the rest.
    const earlier =
      latest.inexact.size > 0 && (await readState(disk, { path, skipsDamage: false }).catch(ignoreDamage));
    found.push(latest, ...(earlier ? [earlier] : []));
  }
  return found;
}

function ignoreDamage(error: unknown): undefined {
  if (!isDamage(error) && !isUnreadable(error)) throw error;
}

async function readState(
  disk: Disk,
  { path, skipsDamage }: { readonly path: string; readonly skipsDamage: boolean },
): Promise<DatabaseRemains> {
  const damage: string[] = [];
  const onDamage = skipsDamage ? (description: string) => void damage.push(description) : undefined;
  const pairs: (readonly [Buffer, Buffer])[] = [];
  for await (const chunk of readDatabase(disk, path, { onDamage })) {
    if (pairs.length === 0 && parseOldGeneration(...chunk[0]!) !== undefined) {
      throw new BackendError(
        "open",
        `Cannot salvage ${path}: it has the data format of release 1.0; start that release on a copy, and save a snapshot`,
      );
    }
    for (const [key, value] of chunk) pairs.push([key, Buffer.from(value)]);
  }
  const byPrefix = Map.groupBy(
    pairs.filter((pair) => hasValidChecksum(...pair)),
    ([key]) => key[0],
  );
  const root = byPrefix.get(rootKey[0])?.[0]?.[1];
  const sums = root && decodeRoot(root);
  const buckets = new Map<LevelBucket, BucketEntry[]>();
  const inexact = new Set<LevelBucket>();
  for (const bucket of levelBuckets) {
    const stored = byPrefix.get(firstPrefix + bucketNumbers[bucket]) ?? [];
    const sum = stored.reduce((total, [, value]) => (total + value.readUInt32LE(value.length - 4)) >>> 0, 0);
    if (sum !== sums?.[bucketNumbers[bucket]]) inexact.add(bucket);
    buckets.set(
      bucket,
      stored.map(([key, value]) => ({ key: key.subarray(1), value: removeChecksum(key, value) })),
    );
  }
  const descriptors = new Map(
    buckets.get("segments")!.map(({ key, value }) => [key.readUInt32BE(), decodeDescriptor(value)]),
  );
  const files = new Set((await disk.readDirectory(path)).flatMap(({ name }) => parseSegmentName(name) ?? []));
  const pieces = groupPieces(pairs);
  const reader = skipBadSectors(disk, () => undefined);
  const segments = [...new Set([...files, ...descriptors.keys()])]
    .sort((a, b) => a - b)
    .map((number) => {
      const [name, hasFile] = [`${path}/${formatSegmentName(number)}`, files.has(number)];
      const read = async (): Promise<Buffer> => (hasFile ? reader.readFile(name) : Buffer.alloc(0));
      return { name, number, hasFile, read, descriptor: descriptors.get(number), pieces: pieces.get(number) ?? [] };
    });
  return { position: findPosition(buckets.get("meta")!), buckets, inexact, segments, damage };
}
