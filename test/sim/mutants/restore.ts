import type { Mutant } from "./mutant.ts";

type Row = readonly [name: string, file: string, find: string, replace: string];

const rows: readonly Row[] = [
  ["the revision is not raised", "plan-restore.ts", "if (raiseTo === 0) return undefined;", "return undefined;"],
  [
    "a repeat drops the writes to the restored cluster",
    "plan-restore.ts",
    "(!isWritten || note.isUnconfirmed === true);",
    "!isWritten;",
  ],
  ["an interrupted swap is made twice", "observe-restore.ts", "if (!isDryRun) await data.resumeReplacement();", ""],
];

export const restoreMutants: readonly Mutant[] = rows.map(([name, file, find, replace]) => ({
  ...{ name: `restore: ${name}`, file: `src/admin/restore/${file}`, find, replace },
  ...{ simulation: "admin", scenario: "restore", seeds: 40 },
}));
