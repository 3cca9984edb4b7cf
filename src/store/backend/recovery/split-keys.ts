// Repairs keys whose versions a release up to 1.3 has split over two tables (decision 0046).
import type { ReadOnlyDisk } from "../../../platform/base/index.ts";
import type { LevelPort } from "../level-port.ts";
import { findLiveFiles } from "./live-files.ts";

type KeyValue = readonly [key: Buffer, value: Buffer];

/** A key that begins a table below level 0. If a key was split, its older version is in such a place. */
export interface BoundaryKey {
  readonly key: Buffer;
  /** Another table of the same level ends with this key. */
  readonly isSplit: boolean;
}

/** Returns the keys in ascending order. The database must be closed. */
export async function listBoundaryKeys(disk: ReadOnlyDisk, path: string): Promise<BoundaryKey[]> {
  const listed = (await findLiveFiles(disk, path))?.manifest.tables.values() ?? [];
  const tables = [...listed].filter(({ level }) => level > 0).sort((a, b) => (a.firstKey < b.firstKey ? -1 : 1));
  const byEnd = Map.groupBy(tables, ({ level, lastKey }) => `${level} ${lastKey}`);
  return tables.map((table) => ({
    key: Buffer.from(table.firstKey, "latin1"),
    isSplit: byEnd.get(`${table.level} ${table.firstKey}`)?.some((other) => other !== table) ?? false,
  }));
}

/**
 * Writes the newest version of a key again if `get` returns an older one, or could after a compaction. The new copy
 * hides both tables until it is merged with them. An iterator finds the newest version, as it reads all levels.
 */
export async function rewriteSplitKeys(level: LevelPort, keys: readonly BoundaryKey[]): Promise<void> {
  let next: KeyValue | undefined = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const { key, isSplit } of keys) {
    // A run of deleted keys may span many tables, and is skipped only once.
    if (next !== undefined && next[0].compare(key) < 0) next = await readFirst(level, key);
    const value = next?.[0].equals(key) ? next[1] : undefined;
    const found = await level.get(key);
    const isStale = value === undefined ? found !== undefined : found?.equals(value) !== true;
    if (!isSplit && !isStale) continue;
    await level.batch([value === undefined ? { type: "del", key } : { type: "put", key, value }], { sync: true });
  }
}

async function readFirst(level: LevelPort, from: Buffer): Promise<KeyValue | undefined> {
  const iterator = level.iterate({ gte: from, lt: Buffer.of(0xff) });
  return (await iterator.nextv(1).finally(() => iterator.close()))[0];
}
