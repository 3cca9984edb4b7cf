import type { Mutant } from "./mutant.ts";

/** The simulated clients rarely catch up at one member at once. */
const script = "src/store/watch/history.test.ts";

const mutants: readonly Omit<Mutant, "seeds">[] = [
  {
    name: "a key whose newest change is at the start revision is skipped",
    file: "src/store/mvcc/key-index.ts",
    find: "this.table.mod(id) >= query.from",
    replace: "this.table.mod(id) > query.from",
  },
  {
    name: "a deleted key is skipped",
    file: "src/store/mvcc/key-index.ts",
    find: "query.from) ids.push(id);",
    replace: "query.from && this.table.version(id) > 0) ids.push(id);",
  },
  {
    name: "a superseded change at the start revision is skipped",
    file: "src/store/mvcc/revision-merge.ts",
    find: "olderAt(older, from - 1)",
    replace: "olderAt(older, from)",
  },
  {
    name: "the changes of several keys come out of order",
    file: "src/store/mvcc/revision-merge.ts",
    find: "child + 1 < heap.length &&",
    replace: "false &&",
  },
  {
    name: "a change whose page is not in memory is skipped",
    file: "src/store/mvcc/changes.ts",
    find: "const found = collector.endBefore(main);",
    replace: "continue; const found = collector.endBefore(main);",
  },
  {
    name: "a watcher gets the lookup of another range",
    file: "src/store/watch/history.ts",
    find: "kept?.range === range &&",
    replace: "kept !== undefined &&",
    script,
  },
  {
    name: "a watcher that waits for a scan goes back to it",
    file: "src/store/watch/history.ts",
    find: "fields: [], next: from,",
    replace: "fields: [], next: scan.next,",
    script,
  },
  {
    name: "a watcher waits for other scans without a limit",
    file: "src/store/watch/history.ts",
    find: "if (plan.waitedRevisions + from",
    replace: "if (from",
    script,
  },
];

export const watchLookupMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  name: `catching up: ${mutant.name}`,
  seeds: 60,
}));
