// Finds out what opening a backend would yield, without changing a byte.
import { type Disk, errorMessage, freeBuffer, isUnreadable, type ReadOnlyDisk } from "../../platform/base/index.ts";
import type { BucketEntry, ConsistentIndex } from "./backend.ts";
import { BackendError, NewerFormatError } from "./backend-error.ts";
import { isDamage } from "./damage.ts";
import { isDatabaseFile, isSegment } from "./database-files.ts";
import type { MigrationProgress } from "./migrate.ts";
import { DatabasePointers } from "./pointers.ts";
import { findGap } from "./recovery/repair-database.ts";
import { salvageMembers, scanBuckets } from "./scan-buckets.ts";
import { SegmentLog, segmentBytesDefault, suspectName } from "./segments/segment-log.ts";

interface InspectBackendOptions {
  readonly dir: string;
  /** Reads from the medium instead of the kernel's cache. */
  readonly uncached: ReadOnlyDisk;
  /** Verifies the values too, and reads everything through both disks. A VERIFY marker has the same effect. */
  readonly isThorough: boolean;
  /** The index of the WAL's snapshot. A prepared database at this index replaces one that is behind. */
  readonly preparedIndex?: number | undefined;
  /** Called while a database of an older format is read. */
  readonly onMigration?: ((progress: MigrationProgress) => void) | undefined;
}

type BackendCondition =
  /** There is neither a committed batch nor a segment. */
  | { readonly kind: "empty" }
  | { readonly kind: "newer"; readonly format: number }
  | { readonly kind: "unusable"; readonly cause: string }
  /** The position is the one before the first gap in LevelDB's logs. `damage` concerns live values. */
  | { readonly kind: "usable"; readonly position: ConsistentIndex; readonly damage: string | undefined };

export type InspectedBackend = BackendCondition & {
  /** The size of the database's files. */
  readonly bytes: number;
  /** The bucket `members`. If LevelDB's files are damaged, entries may be missing or outdated. */
  readonly members: readonly BucketEntry[];
};

/** @throws an error that says nothing about the data, such as a lack of permission or of descriptors */
export async function inspectBackend(disk: Disk, options: InspectBackendOptions): Promise<InspectedBackend> {
  const { dir, preparedIndex = 0 } = options;
  const pointers = new DatabasePointers(disk, dir);
  let path: string;
  try {
    if (!(await disk.exists(dir))) return { kind: "empty", bytes: 0, members: [] };
    path = await pointers.findInUse();
  } catch (error) {
    const cause = describeDamage(error);
    const [likely = dir] = await pointers.listNumbered().catch(onDamage([]));
    return { kind: "unusable", cause, ...(await describeRemains(disk, likely)) };
  }
  const inUse = await inspectDatabase(disk, { ...options, path });
  if (inUse.kind === "newer" || inUse.kind === "unusable") return inUse;
  if ((inUse.kind === "usable" ? inUse.position.index : 0) >= preparedIndex) return inUse;
  const preparedPath = await pointers.findPrepared().catch(onDamage(undefined));
  if (preparedPath === undefined) return inUse;
  const prepared = await inspectDatabase(disk, { ...options, path: preparedPath });
  return prepared.kind === "newer" || (prepared.kind === "usable" && prepared.position.index === preparedIndex)
    ? prepared
    : inUse;
}

/** Describes the gap at which opening a usable backend would drop batches, if there is one. */
export async function findBackendGap(disk: Disk, dir: string): Promise<string | undefined> {
  return findGap(disk, await new DatabasePointers(disk, dir).findInUse());
}

/** Inspects one of the databases in a store's directory. */
export async function inspectDatabase(
  disk: Disk,
  { dir, path, uncached, isThorough, onMigration }: InspectBackendOptions & { readonly path: string },
): Promise<InspectedBackend> {
  const log = new SegmentLog({
    disk,
    dir: path,
    segmentBytes: segmentBytesDefault,
    logger: undefined,
    isReadOnly: true,
  });
  try {
    const names = (await disk.readDirectory(path)).map(({ name }) => name);
    const verifiesAll = isThorough || names.includes(suspectName);
    const scan = { path, wasComplete: path !== dir, onMigration };
    const buckets = await scanBuckets(disk, scan);
    if (verifiesAll) await scanBuckets(uncached, scan);
    if (buckets === undefined) {
      const remains = await describeRemains(disk, path);
      if (!names.some(isSegment)) return { kind: "empty", ...remains };
      return { kind: "usable", position: { index: 0, term: 0 }, damage: undefined, ...remains };
    }
    const { position, members, descriptors } = buckets;
    await log.load(
      (async function* () {
        yield descriptors;
      })(),
      buckets.outlinePieces,
    );
    for (const segment of log.segments) if (segment.isSealed) freeBuffer(await segment.readHeads());
    let damage: string | undefined;
    // An unsealed segment is always verified, as the rewrite after the first write will read it.
    for (const segment of log.segments.filter(({ isSealed }) => !isSealed)) {
      damage ??= await segment.verify().then(() => undefined, describeDamage);
    }
    for (const source of verifiesAll ? [disk, uncached] : []) {
      damage ??= await log.scrub(source).then(() => undefined, describeDamage);
    }
    return { kind: "usable", position, damage, members, bytes: await measureFiles(disk, path) };
  } catch (error) {
    if (error instanceof NewerFormatError) {
      return { kind: "newer", format: error.format, members: [], bytes: await measureFiles(disk, path) };
    }
    return { kind: "unusable", cause: describeDamage(error), ...(await describeRemains(disk, path)) };
  } finally {
    await log.close(() => new BackendError("closed", `Cannot use ${path}: it is closed`));
  }
}

async function describeRemains(disk: Disk, path: string): Promise<Pick<InspectedBackend, "bytes" | "members">> {
  return { bytes: await measureFiles(disk, path), members: await salvageMembers(disk, path).catch(onDamage([])) };
}

async function measureFiles(disk: Disk, path: string): Promise<number> {
  let bytes = 0;
  for (const { name } of await disk.readDirectory(path).catch(onDamage([]))) {
    if (isDatabaseFile(name)) bytes += await disk.sizeOf(`${path}/${name}`).catch(onDamage(0));
  }
  return bytes;
}

/** @throws the error, unless it means damage */
function describeDamage(error: unknown): string {
  if (!isDamage(error) && !isUnreadable(error)) throw error;
  return errorMessage(error);
}

function onDamage<Result>(fallback: Result): (error: unknown) => Result {
  return (error) => {
    describeDamage(error);
    return fallback;
  };
}
