import type { Mutant } from "./mutant.ts";

export const readsReplacedPage: Mutant = {
  name: "a reader uses the offset that a record had before garbage collection moved it",
  file: "src/store/mvcc/range.ts",
  find: "else into.add(page, findRecord(page, at));",
  replace: "else into.add(page, at.main === table.mod(id) ? table.offset(id) : findRecord(page, at));",
  seeds: 80,
};
