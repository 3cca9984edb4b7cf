import type { Mutant } from "./mutant.ts";

const mutants: readonly Pick<Mutant, "name" | "find" | "replace">[] = [
  {
    name: "a repeated call uses a key that its creator may still delete",
    find: "isUsable ? entered : await enter(access.identity, true)",
    replace: "entered",
  },
  {
    name: "a failed call deletes a shared key whose turn has come",
    find: "modRevision === createRevision ? remove : removeUnlessOldest",
    replace: "remove",
  },
  {
    name: "a shared key stays after all its calls have failed",
    find: "if (written !== undefined) await",
    replace: "if (written !== undefined && written.modRevision === written.createRevision) await",
  },
  {
    name: "a call that is cancelled while it creates the only key keeps it",
    find: "signal.throwIfAborted();\n    if (users.written?.createRevision",
    replace: "if (users.written?.createRevision",
  },
];

export const lockMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  name: `locks: ${mutant.name}`,
  file: "src/server/api/candidates.ts",
  script: "test/sim/locks.test.ts",
  seeds: 1,
}));
