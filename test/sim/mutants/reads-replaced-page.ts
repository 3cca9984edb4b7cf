import type { Mutant } from "./mutant.ts";

export const readsReplacedPage: Mutant = {
  name: "a reader uses the offset that a record had before garbage collection moved it",
  file: "src/store/mvcc/range.ts",
  find: "at = { main: table.mod(id), sub: table.sub(id) };",
  replace: "return into.add(history.pages[history.placeOf(table.mod(id), table.sub(id))]!, table.offset(id));",
  seeds: 80,
};
