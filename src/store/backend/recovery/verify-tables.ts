// Verifies the checksums in LevelDB's tables. LevelDB does not, and it aborts the process on some damaged blocks, so a
// member would exit at every start instead of rebuilding its backend.
import { isMissingFile, isUnreadable, type ReadOnlyDisk } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isTable } from "../database-files.ts";
import { readManifest } from "./manifest.ts";
import { findDamage } from "./table.ts";

/**
 * Verifies the tables that the current manifest lists; others were being written or removed. It is left to LevelDB to
 * report a missing file or an invalid manifest.
 * @throws {BackendError} "corrupt"
 */
export async function verifyTables(disk: ReadOnlyDisk, path: string): Promise<void> {
  const names = (await disk.readDirectory(path)).map(({ name }) => name);
  const tables = new Map(names.filter(isTable).map((name) => [Number.parseInt(name, 10), name]));
  if (!names.includes("CURRENT")) return;
  const current = (await disk.readFile(`${path}/CURRENT`)).toString("latin1").trimEnd();
  if (!names.includes(current)) return;
  const manifest = readManifest(await disk.readFile(`${path}/${current}`), (table) => tables.has(table));
  for (const [number, name] of tables) {
    if (!manifest?.tables.has(number)) continue;
    const offset = await disk.readFile(`${path}/${name}`).then(findDamage, (error: NodeJS.ErrnoException) => {
      if (!isUnreadable(error) && !isMissingFile(error)) throw error;
      // A missing table is not damage, because an open database removes tables after merging them.
      return error.code === "ENOENT" ? undefined : 0;
    });
    if (offset !== undefined) throw new BackendError("corrupt", `${path}/${name} is damaged at offset ${offset}`);
  }
}
