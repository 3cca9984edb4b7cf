import type { Mutant } from "./mutant.ts";

export const namesOfParents: Mutant = {
  name: "the directories created by a first start are not synced",
  file: "src/server/core/open/open-log.ts",
  find: `await makeNamesDurable(disk, dirs.wal);
  await makeNamesDurable(disk, dirs.snap);`,
  replace: "",
  seeds: 100,
};
