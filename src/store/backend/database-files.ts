import type { Disk } from "../../platform/base/index.ts";
import { parseSegmentName } from "./segments/segment-file.ts";
import { suspectName } from "./segments/segment-log.ts";

/** Files that LevelDB reads when it opens a database. */
const contentName = /^(?:CURRENT|MANIFEST-\d{6,20}|\d{6,20}\.(?:ldb|sst|log))$/;
const tableName = /\.(?:ldb|sst)$/;
/** Matches the files that LevelDB recreates: its lock, its diagnostic logs and temporary files. */
const transientName = /^(?:LOCK|LOG|LOG\.old|CURRENT\.tmp|\d{6,20}\.dbtmp)$/;

export function isContent(name: string): boolean {
  return contentName.test(name);
}

export function isSegment(name: string): boolean {
  return parseSegmentName(name) !== undefined;
}

export function isManifest(name: string): boolean {
  return name.startsWith("MANIFEST-") && isContent(name);
}

/** Tables are written once and never change. */
export function isTable(name: string): boolean {
  return tableName.test(name) && isContent(name);
}

/** Whether the file is a LevelDB log, which holds the changes that are not in a table yet. */
export function isLog(name: string): boolean {
  return name.endsWith(".log") && isContent(name);
}

export function isDatabaseFile(name: string): boolean {
  return (
    isContent(name) || isSegment(name) || transientName.test(name) || [suspectName, `${suspectName}.tmp`].includes(name)
  );
}

/** Removes a closed database's files, but no others in the directory. */
export async function removeDatabaseFiles(disk: Disk, path: string): Promise<void> {
  for (const { name, isDirectory } of await disk.readDirectory(path)) {
    if (!isDirectory && isDatabaseFile(name)) await disk.remove(`${path}/${name}`);
  }
}
