import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { countAlive, findChangedSlots, KeyWalk } from "./key-ranges.ts";
import { aliveMark, KeyTree, staleMark } from "./key-tree.ts";

/** Room for a handful of keys: a few thousand of them make five or more levels. */
const nodeBytes = 256;

function keyOf(n: number): string {
  return `/registry/pods/ns-${n % 17}/${"p".repeat(n % 5)}${(n * 7919) % 10_007}`;
}

interface Stored {
  number: number;
  newest: number;
}

/** A tree and a map with the same content. */
class Pair {
  readonly tree = new KeyTree(nodeBytes);
  readonly map = new Map<string, Stored>();
  #newest = 0;

  put(key: string, number: number): void {
    const newest = ++this.#newest;
    const found = this.tree.find(key);
    assert.equal(found, this.map.get(key)?.number ?? -1);
    if (found < 0) this.tree.insert(number, newest);
    else this.tree.renumber(number, newest);
    this.map.set(key, { number, newest });
  }

  remove(key: string): void {
    if (!this.map.delete(key)) return;
    this.tree.find(key);
    this.tree.remove();
  }

  get sorted(): [string, Stored][] {
    return [...this.map].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  check(from: string, end: string): void {
    const inRange = this.sorted.filter(
      ([key]) => key >= from && (end === "\0" || (end === "" ? key === from : key < end)),
    );
    const range = { key: from, end };
    for (const isDescending of [false, true]) {
      const walked: [string, number][] = [];
      const walk = new KeyWalk(this.tree, { ...range, isDescending }, -1);
      for (; !walk.isAtEnd; walk.step()) walked.push([walk.key, walk.number]);
      assert.deepEqual(
        isDescending ? walked.reverse() : walked,
        inRange.map(([key, { number }]) => [key, number]),
      );
    }
    for (const revision of [this.#newest, this.#newest >> 1]) {
      // Older keys are alive if their flag is set; every second one of the others counts as alive.
      const wasAlive = (number: number) => (number & 4) !== 0;
      const counted = inRange.filter(([, { number, newest }]) =>
        newest <= revision ? (number & aliveMark) !== 0 : wasAlive(number),
      );
      const newestOf = new Map(this.sorted.map(([, { number, newest }]) => [number, newest]));
      const isAlive = (number: number) =>
        newestOf.get(number)! <= revision ? (number & aliveMark) !== 0 : wasAlive(number);
      assert.equal(countAlive(this.tree, range, { revision, isAlive }), counted.length);

      const findSlots = (keysMax: number) => findChangedSlots(this.tree, { ...range, from: revision, keysMax });
      const examined = findSlots(inRange.length)!.flatMap((slots) =>
        Array.from({ length: slots.end - slots.first }, (_, n) => this.tree.key(slots.leaf, slots.first + n)),
      );
      const isChanged = (key: string) => this.map.get(key)!.newest >= revision;
      assert.deepEqual(examined.filter(isChanged), inRange.map(([key]) => key).filter(isChanged));
      assert.equal(findSlots(examined.length - 1), undefined);
    }
  }
}

test("walks and counts of ranges match a linear search after any changes", () => {
  const random = new SeededRandom(7);
  const pair = new Pair();
  let number = 0;
  for (let round = 0; round < 20; round++) {
    const isGrowing = round % 10 < 6;
    for (let n = 0; n < 500; n++) {
      const key = keyOf(random.below(6000));
      if (random.below(10) < (isGrowing ? 8 : 2)) pair.put(key, number++ * 4 + random.below(4));
      else pair.remove(key);
    }
    pair.check("", "\0");
    for (const end of ["", "\0", keyOf(random.below(6000)), "/registry/pods/ns-2"]) {
      pair.check(keyOf(random.below(6000)), end);
    }
  }
});

test("removing keys releases their nodes", () => {
  const tree = new KeyTree(nodeBytes);
  const before = tree.nodeCount;
  const keys = Array.from({ length: 5000 }, (_, n) => keyOf(n));
  for (const [n, key] of keys.entries()) {
    tree.find(key);
    tree.insert(n * 4, n);
  }
  const full = tree.nodeCount;
  assert.ok(full > 500);
  // Removes most keys everywhere, so that the remaining nodes are merged.
  for (const [n, key] of keys.entries()) {
    if (n % 20 === 0) continue;
    tree.find(key);
    tree.remove();
  }
  assert.ok(tree.nodeCount < full / 4);
  for (let n = 0; n < keys.length; n += 20) {
    tree.find(keys[n]!);
    tree.remove();
  }
  assert.equal(tree.nodeCount, before);
  assert.equal(tree.find(keys[0]!), -1);
});

test("only stale keys are renumbered, and the totals follow", () => {
  const tree = new KeyTree(nodeBytes);
  const marks = [aliveMark, staleMark, aliveMark | staleMark, staleMark];
  for (let n = 0; n < 8; n++) {
    tree.find(`key ${n}`);
    tree.insert(n * 4 + marks[n % 4]!, n);
  }
  tree.find("");
  const asked: number[] = [];
  tree.renumberStale((number) => {
    asked.push(number >> 2);
    return (number & aliveMark) === 0 ? -1 : number & ~staleMark;
  });
  assert.deepEqual(asked, [7, 6, 5, 3, 2, 1]);
  tree.find("");
  const { leaf } = tree;
  assert.deepEqual([tree.count(leaf), tree.alive, tree.staleIn(leaf)], [4, 4, 0]);
});

test("keys in ascending order are found starting from the previous key", () => {
  const random = new SeededRandom(11);
  for (let round = 0; round < 30; round++) {
    const tree = new KeyTree(nodeBytes);
    const numbers = new Map<string, number>();
    for (let batch = 0; batch < 5; batch++) {
      const keys = Array.from({ length: random.below(400) }, () => keyOf(random.below(3000))).sort();
      tree.find("");
      for (const key of keys) {
        const bytes = Buffer.from(key, "latin1");
        assert.equal(tree.findForward(bytes, 0, bytes.length), numbers.get(key) ?? -1);
        const number = numbers.size * 4;
        if (numbers.has(key)) tree.renumber(number, 1);
        else tree.insert(number, 1);
        numbers.set(key, number);
      }
    }
    for (const [key, number] of numbers) assert.equal(tree.find(key), number);
  }
});
