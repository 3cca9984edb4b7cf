import type { Mutant } from "./mutant.ts";

export const believesBehindGap: Mutant = {
  name: "data after a gap in the store's log are accepted",
  file: "src/store/backend/recovery/repair-database.ts",
  find: "const end = contiguous.read(bytes);",
  replace: "const end: number = bytes.length;",
  seeds: 600,
};
