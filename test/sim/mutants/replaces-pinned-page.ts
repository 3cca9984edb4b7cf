import type { Mutant } from "./mutant.ts";

export const replacesPinnedPage: Mutant = {
  name: "compaction pauses after it has checked that no reader pins its pages",
  file: "src/store/mvcc/compaction.ts",
  find: "  const repacked = repack(",
  replace: "  if (slicer.isDue) await slicer.pause();\n  const repacked = repack(",
  seeds: 120,
};
