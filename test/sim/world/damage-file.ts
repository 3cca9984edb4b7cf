import type { Random } from "../../../src/platform/base/index.ts";
import { chance, pick } from "./dice.ts";
import { dirs, type Machine } from "./machine.ts";
import type { Trace } from "./trace.ts";

export const fileKinds = {
  WAL: /\.wal$/,
  snapshot: /\.snap$/,
  segment: /\/store\/.*\.seg$/,
  "LevelDB file": /\/store\/.*(\.ldb|\.log|MANIFEST-\d+|CURRENT|IN-USE)$/,
};

/** Zeros at the end of a WAL cannot be told from a write that a power failure has prevented. */
const waysForWal = ["bit flipped", "sector overwritten", "sector unreadable"] as const;
const ways = [...waysForWal, "sector zeroed", "file truncated"] as const;
const sectorBytes = 512;

interface DamageOptions {
  readonly random: Random;
  readonly trace: Trace;
  /** The member's ID is in the first sector of its WAL, and in a backend that may be damaged too. */
  readonly sparesId: boolean;
  readonly kinds?: Readonly<Record<string, RegExp>>;
  count(fault: string): void;
}

/** Damages the synced part of one file for good. */
export function damageFile(
  machine: Machine,
  { random, trace, count, sparesId, kinds = fileKinds }: DamageOptions,
): void {
  const { name, disks } = machine;
  machine.isDamaged = true;
  const [kind, pattern] = pick(random, Object.entries(kinds));
  const files = [...disks.files.walk("/data")].filter(([path, file]) => pattern.test(path) && file.syncedBytes > 0);
  // Without a WAL, the member is new.
  if (files.length === 0 || disks.files.walk(dirs.wal).next().done) return;
  const [path, file] = pick(random, files);
  const { syncedBytes } = file;
  // The last records of a WAL hold the latest vote and the entries that few members have.
  const at = syncedBytes - 1 - random.below(chance(random, 300) ? Math.min(syncedBytes, 200) : syncedBytes);
  if (sparesId && kind === "WAL" && at < sectorBytes) return;
  const way = pick(random, kind === "WAL" ? waysForWal : ways);
  const sector = at - (at % sectorBytes);
  const length = Math.min(sectorBytes, syncedBytes - sector);
  const byte = Buffer.alloc(1);
  file.read(byte, at);
  if (way === "bit flipped") file.damage(Buffer.of(byte[0]! ^ (1 << random.below(8))), at);
  else if (way === "sector unreadable") file.breakSector(at);
  else if (way === "file truncated") file.loseFrom(at);
  else file.damage(way === "sector zeroed" ? Buffer.alloc(length) : random.bytes(length), sector);
  machine.damagedPaths.add(path);
  count(`damaged ${kind}: ${way}`);
  trace.add(`fault: ${way} at ${at} of ${syncedBytes} in ${path} of ${name}`);
}

/** Whether damage has hit LevelDB and every segment. */
export function isWholeBackendDamaged({ disks, damagedPaths }: Machine): boolean {
  const paths = [...disks.files.walk(dirs.store)].map(([path]) => path);
  const segments = paths.filter((path) => fileKinds.segment.test(path));
  const hitsLevelDb = paths.some((path) => fileKinds["LevelDB file"].test(path) && damagedPaths.has(path));
  return hitsLevelDb && segments.length > 0 && segments.every((path) => damagedPaths.has(path));
}
