import type { Clock } from "../../platform/base/index.ts";
import { Databases, type DatabasesOptions } from "./databases.ts";
import { LevelBackend } from "./level-backend.ts";
import { loadDatabase } from "./load-database.ts";

/** Opens the database in use, and creates the backend. @throws {BackendError} */
export async function openBackend(
  options: DatabasesOptions & { readonly clock: Clock | undefined },
): Promise<LevelBackend> {
  const databases = new Databases(options);
  const database = await loadDatabase(await databases.openInUse(), databases);
  return new LevelBackend(database, { databases, clock: options.clock });
}
