import assert from "node:assert/strict";
import { test } from "node:test";
import { EntryTable } from "./entry-table.ts";
import { pageRef } from "./page.ts";

test("a row returns what was written, including numbers beyond 32 bits", () => {
  const table = new EntryTable();
  const main = 2 ** 52 + 1;
  const page = pageRef(2 ** 32 - 1, 2 ** 18 - 1);
  const written = { page, offset: 16_383, main, sub: 9 };
  const id = table.add(written, { created: main - 1, version: 2 ** 40 });
  assert.deepEqual([table.mod(id), table.sub(id), table.created(id), table.version(id)], [main, 9, main - 1, 2 ** 40]);
  assert.deepEqual([table.page(id), table.offset(id)], [page, 16_383]);
  assert.equal(table.older(id), undefined);
  table.move(id, pageRef(8, 1), 17);
  assert.deepEqual([table.page(id), table.offset(id)], [pageRef(8, 1), 17]);
  assert.deepEqual(
    [table.isAt(id, main, 9), table.isAt(id, main, 8), table.isAt(id, main - 1, 9)],
    [true, false, false],
  );
});

test("superseded revisions become earlier ones, in order and with their tombstones", () => {
  const table = new EntryTable();
  const page = pageRef(1, 0);
  const id = table.add({ page, offset: 0, main: 5, sub: 1 }, { created: 5, version: 1 });
  table.supersede(id, { page, offset: 9, main: 6, sub: 0 }, { created: 0, version: 0 });
  table.supersede(id, { page, offset: 18, main: 6, sub: 2 }, { created: 6, version: 1 });
  assert.deepEqual(table.older(id), [5, 2, 6, 1]);
  const again = { page, offset: 0, main: 6, sub: 2 };
  assert.throws(() => table.supersede(id, again, { created: 6, version: 2 }));
});

test("rows of removed entries are reused and have no earlier revisions", () => {
  const table = new EntryTable();
  const page = pageRef(1, 0);
  const written = { page, offset: 0, main: 5, sub: 0 };
  const made = { created: 5, version: 1 };
  const ids = Array.from({ length: 20_000 }, () => table.add(written, made));
  assert.equal(new Set(ids).size, 20_000);
  const removed = ids[12_345]!;
  table.supersede(removed, { ...written, main: 6 }, made);
  table.remove(removed);
  assert.equal(table.add(written, made), removed);
  assert.equal(table.older(removed), undefined);
});
