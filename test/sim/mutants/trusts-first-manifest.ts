import type { Mutant } from "./mutant.ts";

export const trustsFirstManifest: Mutant = {
  name: "an unfinished new database is not replaced",
  file: "src/store/backend/recovery/repair-database.ts",
  find: "if (names.length > 0) await removeIncomplete(disk, path, names);",
  replace: "",
  seeds: 100,
};
