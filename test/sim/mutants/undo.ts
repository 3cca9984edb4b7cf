import type { Mutant } from "./mutant.ts";

type Row = readonly [name: string, file: string, find: string, replace: string];

const rows: readonly Row[] = [
  [
    "later pages are read at the current revision",
    "client/light/read-in-parts.ts",
    "if (revision === 0) revision =",
    "revision =",
  ],
  [
    "undoing a delete overwrites later writes",
    "admin/undo/judge-key.ts",
    'if (now !== undefined && !rules.overwrites) return "kept";',
    "",
  ],
  [
    "a write after the plan is overwritten",
    "admin/undo/apply-undo.ts",
    "compare: steps.map(",
    "compare: steps.slice(0, 0).map(",
  ],
  ["a key comes back without its lease", "admin/undo/read-keys.ts", "lease: String(lease)", 'lease: "0"'],
  ["an expiry counts as the mistake", "admin/undo/observe-undo.ts", "!ended.has(String(lease))", "true"],
];

export const undoMutants: readonly Mutant[] = rows.map(([name, file, find, replace]) => ({
  ...{ name: `undo: ${name}`, file: `src/${file}`, find, replace },
  ...{ script: "test/sim/admin/undo.test.ts", seeds: 1 },
}));
