import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { OlderRevisionLists, olderAt, olderIsTombstone, olderRevision, packOlder } from "./older-revision-lists.ts";

test("lists of one revision and of many are found by handle, grow, and free their handles", () => {
  const lists = new OlderRevisionLists();
  const main = 2 ** 52 + 1;
  const one = lists.addOne(main, 7);
  const many = lists.add([3, 0, 5, 2]);
  assert.deepEqual(
    [lists.get(one), lists.get(many)],
    [
      [main, 7],
      [3, 0, 5, 2],
    ],
  );
  const grown = lists.push(one, main + 1, 0);
  assert.deepEqual(lists.get(grown), [main, 7, main + 1, 0]);
  assert.equal(lists.push(many, 6, 1), many);
  assert.deepEqual(lists.get(many), [3, 0, 5, 2, 6, 1]);
  assert.equal(lists.add([1, 0]), one);
  lists.remove(many);
  assert.equal(lists.add([8, 0, 9, 0]), many);
});

test("a list agrees with an array while it grows and shrinks past the length at which its form changes", () => {
  const random = new SeededRandom(testSeed);
  const lists = new OlderRevisionLists();
  const model = [0, 0];
  for (let round = 0, main = 1, handle = lists.addOne(0, 0); round < 60; round++) {
    for (let left = random.below(4_000); left > 0; left--, main++) {
      handle = lists.push(handle, main, left);
      model.push(main, left);
    }
    handle = lists.dropFirst(handle, model.splice(0, 2 * random.below(model.length / 2)).length);
    const list = lists.get(handle);
    assert.ok(list.length === model.length && model.every((number, at) => list.at(at) === number), `seed ${testSeed}`);
  }
});

test("many lists can be stored", () => {
  const lists = new OlderRevisionLists();
  const names = Array.from({ length: 20_000 }, (_, n) => lists.addOne(n, n % 4));
  assert.equal(new Set(names).size, names.length);
  assert.ok(names.every((name, n) => name > 0 && lists.get(name).at(0) === n));
});

test("earlier revisions are found by main revision", () => {
  const older = [3, 0, 5, 2, 5, 4, 9, 1];
  assert.equal(olderAt(older, 2), -2);
  assert.equal(olderAt(older, 3), 0);
  assert.equal(olderAt(older, 4), 0);
  assert.equal(olderAt(older, 5), 4, "the last one of a transaction");
  assert.equal(olderAt(older, 100), 6);
});

test("an earlier revision is unpacked into its parts", () => {
  const older = [7, packOlder(3, true), 8, packOlder(0, false)];
  assert.deepEqual(olderRevision(older, 0), { main: 7, sub: 3 });
  assert.deepEqual([olderIsTombstone(older, 0), olderIsTombstone(older, 2)], [true, false]);
});
