// The tier of a test file follows from its directory and suffix. CONTRIBUTING.md says what belongs in each.
import { globSync } from "node:fs";

export type Tier = "quick" | "gate" | "full" | "timing";

/** @param path relative to the repository */
export function tierOf(path: string): Tier {
  const suffix = /\.(quick|gate|full|timing)\.test\.ts$/.exec(path)?.[1] as Tier | undefined;
  return suffix ?? (path.startsWith("src/") ? "quick" : "gate");
}

/** All test files of the repository, sorted and relative to it. */
export function findTestFiles(root: string): string[] {
  return globSync("{src,test,scripts,bench}/**/*.test.ts", { cwd: root }).sort();
}
