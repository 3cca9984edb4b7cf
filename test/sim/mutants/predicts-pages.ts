import type { Mutant } from "./mutant.ts";

export const predictsPages: Mutant = {
  name: "the pages for a transaction's ranges are predicted before it runs",
  file: "src/store/apply/txn.ts",
  find: "  return yield* runPath(keyTxn, path);",
  replace: `
    const { rangeQuery } = globalThis.applyRange;
    const queries = operations.flatMap(({ requestRange }) => (requestRange ? [rangeQuery(requestRange)] : []));
    const pages = space.store.missingFor(queries);
    if (pages.length > 0) yield { kind: "missing", pages };
    return yield* runPath(keyTxn, path);`,
  also: [
    {
      file: "src/store/apply/range.ts",
      find: "type RangeRequest = etcdserverpb.RangeRequest;",
      replace: "type RangeRequest = etcdserverpb.RangeRequest; globalThis.applyRange = { rangeQuery };",
    },
    {
      file: "src/store/apply/key-txn.ts",
      find: "    yield* this.scan(query, (step) => {",
      replace: `
        assert(this.#write.range(query).kind === "found", "pages are loaded before the transaction that reads them");
        yield* this.scan(query, (step) => {`,
    },
    // No page is evicted during a transaction, so that only a wrong prediction fails.
    {
      file: "src/store/mvcc/mvcc-store.ts",
      find: "    this.#isWriting = true;",
      replace: "    this.#isWriting = true; this.history.cache.isHeld = () => this.#isWriting;",
    },
    {
      file: "src/store/mvcc/page-cache.ts",
      find: "  #evict(): void {",
      replace: "  #evict(): void { if (this.isHeld?.()) return;",
    },
  ],
  simulation: "replicas",
  seeds: 20,
};
