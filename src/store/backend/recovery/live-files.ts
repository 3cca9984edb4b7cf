// Decides which files make up a LevelDB. Reading and opening a database share this, so that they agree.
import type { ReadOnlyDisk } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isContent, isLog, isManifest, isTable } from "../database-files.ts";
import { hasRecordsAfter } from "./log-records.ts";
import { type Manifest, readManifest } from "./manifest.ts";

export interface LiveFiles {
  readonly manifest: Manifest & { readonly name: string };
  /** The tables that the manifest lists, even if they are missing. */
  readonly tables: readonly { readonly name: string; readonly firstKey: string }[];
  /** The logs that are not in tables yet, oldest first. */
  readonly logs: readonly string[];
}

/** The files that LevelDB reads, in the order of their numbers. */
export async function listContent(disk: ReadOnlyDisk, path: string): Promise<string[]> {
  const names = (await disk.readDirectory(path)).map(({ name }) => name);
  return names.filter(isContent).sort((a, b) => parseFileNumber(a) - parseFileNumber(b));
}

export function parseFileNumber(name: string): number {
  return Number(/\d+/.exec(name)?.[0] ?? 0);
}

export function formatTableName(number: number): string {
  return `${`${number}`.padStart(6, "0")}.ldb`;
}

/**
 * Chooses the newest complete manifest, even if CURRENT names an older one. LevelDB syncs a manifest and its tables
 * before it renames CURRENT, and may already have removed files that older manifests list.
 * @param wasComplete - The database is known to have been durable, so no crash explains a missing manifest.
 * @returns undefined if there is no database, or its creation was interrupted
 * @throws {BackendError} "corrupt" if there is data, but no valid manifest
 */
export async function findLiveFiles(
  disk: ReadOnlyDisk,
  path: string,
  { wasComplete = false } = {},
): Promise<LiveFiles | undefined> {
  const names = await listContent(disk, path);
  const tables = new Set(names.filter(isTable).map(parseFileNumber));
  for (const name of names.filter(isManifest).reverse()) {
    const file = await disk.open(`${path}/${name}`, "existing");
    const manifest = await readManifest(file, (table) => tables.has(table)).finally(() => file.close());
    if (manifest === undefined) continue;
    return { manifest: { ...manifest, name }, ...selectFiles(manifest, names) };
  }
  // LevelDB would either create a new database and delete the data, or only report a missing file.
  const damage = new BackendError("corrupt", `Cannot use the database at ${path}: no manifest is intact`);
  if (wasComplete || tables.size > 0) throw damage;
  // LevelDB accepts batches only once a manifest is durable, and no crash leaves other content in CURRENT.
  for (const name of names) {
    const bytes = await disk.readFile(`${path}/${name}`);
    if (isLog(name) && hasRecordsAfter(bytes, -1)) throw damage;
    if (name === "CURRENT" && parseCurrent(bytes) === undefined) throw damage;
  }
  return undefined;
}

export function selectFiles(manifest: Manifest, names: readonly string[]): Pick<LiveFiles, "tables" | "logs"> {
  const tables = new Map(names.filter(isTable).map((name) => [parseFileNumber(name), name]));
  const isLive = (number: number): boolean => number >= manifest.logNumber || number === manifest.previousLog;
  return {
    tables: [...manifest.tables].map(([number, { firstKey }]) => ({
      name: tables.get(number) ?? formatTableName(number),
      firstKey,
    })),
    logs: names.filter((name) => isLog(name) && isLive(parseFileNumber(name))),
  };
}

/** The name of the manifest in CURRENT, if it is valid. */
export function parseCurrent(bytes: Buffer | undefined): string | undefined {
  return bytes?.toString("latin1").match(/^(MANIFEST-\d+)\n$/)?.[1];
}
