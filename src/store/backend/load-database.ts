import type { BucketEntry, ConsistentIndex } from "./backend.ts";
import { BackendError } from "./backend-error.ts";
import { bucketBounds, type LevelBucket } from "./batch.ts";
import { Checksums, rootKey } from "./checksums.ts";
import type { Databases, OpenDatabase } from "./databases.ts";
import { mergedIterator } from "./merged-iterator.ts";
import { findOldGeneration, type Migration, migrate, removeOldData } from "./migrate.ts";
import { findPosition } from "./position.ts";
import { readOutlinePieces } from "./segments/outline.ts";
import { SegmentLog, segmentBytesDefault } from "./segments/segment-log.ts";

/** An open database of the current format. */
export interface LoadedDatabase extends OpenDatabase {
  readonly checksums: Checksums;
  readonly log: SegmentLog;
  readonly consistentIndex: ConsistentIndex;
}

/**
 * Migrates a database if it has an older format, and opens its segments. If that fails, the database is closed.
 * @throws {BackendError}
 */
export async function loadDatabase(database: OpenDatabase, databases: Databases): Promise<LoadedDatabase> {
  const { path, level } = database;
  const { disk, logger, segmentBytes = segmentBytesDefault, freeBytes, onMigration } = databases.options;
  const createLog = (): SegmentLog => new SegmentLog({ disk, dir: path, segmentBytes, logger });
  const closedError = (): BackendError => new BackendError("closed", `Cannot use ${path}: it is closed`);
  const migration: Migration = {
    path,
    level,
    log: createLog(),
    freeBytes: async () => (await freeBytes?.(path)) ?? Number.POSITIVE_INFINITY,
    makeDurable: () => databases.makeDurable(path),
    onProgress: (progress) => onMigration?.(progress),
  };
  const log = createLog();
  try {
    const generation = await findOldGeneration(level);
    if (generation !== undefined) await migrate(migration, generation).finally(() => migration.log.close(closedError));
    const root = await level.get(rootKey);
    const checksums = new Checksums(root);
    const entries = (bucket: LevelBucket): AsyncIterable<readonly BucketEntry[]> =>
      mergedIterator(checksums.verifier()(bucket, level.iterate(bucketBounds(bucket))), [], (cause) =>
        cause instanceof BackendError ? cause : new BackendError("read", `Cannot read bucket ${bucket}`, { cause }),
      );
    const meta = (await Array.fromAsync(entries("meta"))).flat();
    await log.load(entries("segments"), await readOutlinePieces(level));
    // Without a root record, LevelDB's files may have been lost. The segments are then kept, as they are the only data
    // left.
    if (root !== undefined) await log.removeUnlisted();
    await removeOldData(migration);
    return { ...database, checksums, log, consistentIndex: findPosition(meta) };
  } catch (error) {
    await log.close(closedError);
    await level.close();
    throw error;
  }
}
