import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { countAlive } from "./key-ranges.ts";
import { aliveMark, KeyTree } from "./key-tree.ts";

const formatKey = (n: number): string => `key/${String(n).padStart(5, "0")}`;

/** A tree of small nodes, and the revisions at which each key was created or deleted. */
class Versions {
  readonly tree = new KeyTree(256);
  readonly #toggles = new Map<number, number[]>();
  revision = 0;
  examined = 0;

  /** Creates the key, or deletes it if it is alive. */
  toggle(n: number): void {
    const toggles = this.#toggles.getOrInsert(n, []);
    const number = n * 4 + (toggles.push(++this.revision) % 2) * aliveMark;
    if (this.tree.find(formatKey(n)) < 0) this.tree.insert(number, this.revision);
    else this.tree.renumber(number, this.revision);
  }

  /** Removes the keys that have been deleted since the revision or before. */
  compact(revision: number): void {
    for (const [n, toggles] of this.#toggles) {
      if (toggles.length % 2 === 1 || toggles.at(-1)! > revision) continue;
      this.#toggles.delete(n);
      this.tree.find(formatKey(n));
      this.tree.remove();
    }
  }

  #isAliveAt(n: number, revision: number): boolean {
    return this.#toggles.get(n)!.filter((at) => at <= revision).length % 2 === 1;
  }

  checkCount([from, to]: readonly [number, number], revision: number): void {
    const isAlive = (number: number): boolean => ++this.examined > 0 && this.#isAliveAt(number >> 2, revision);
    const alive = this.#toggles.keys().filter((n) => n >= from && n < to && this.#isAliveAt(n, revision));
    const range = { key: formatKey(from), end: formatKey(to) };
    assert.equal(countAlive(this.tree, range, { revision, isAlive }), alive.toArray().length);
  }
}

test("counts at past revisions match a linear search while nodes split, merge and are reused", () => {
  const random = new SeededRandom(testSeed);
  const versions = new Versions();
  const revisions: number[] = [];
  for (let round = 1; round <= 200; round++) {
    const first = random.below(3_000);
    for (let n = 0; n < 100; n++) versions.toggle(round % 2 === 0 ? first + n : random.below(3_000));
    if (round % 10 === 1) revisions.push(versions.revision);
    if (round % 40 === 0) for (let n = first; n < first + 500; n++) versions.toggle(n);
    if (round % 25 === 0) versions.compact(revisions.shift()!);
    for (const revision of revisions.slice(round % 20 === 0 ? 0 : -4)) {
      versions.checkCount([random.below(1_500), 1_500 + random.below(2_000)], revision);
    }
  }
});

test("a compaction that merges nodes leaves the counts of later revisions correct", () => {
  const [versions, keys] = [new Versions(), 3_000];
  for (let n = 0; n < keys; n++) versions.toggle(n);
  for (let n = 0; n < keys; n++) if (n % 10 > 0) versions.toggle(n);
  const { revision } = versions;
  for (let n = 0; n < keys; n += 10) versions.toggle(n);
  for (const compacted of [0, revision]) {
    versions.compact(compacted);
    for (let from = 0; from < keys; from += 100) versions.checkCount([from, keys], revision);
  }
});

test("the pages of a list of changed keys examine each key a few times, not once per page", () => {
  const [versions, keys] = [new Versions(), 5_000];
  for (let n = 0; n < 2 * keys; n++) versions.toggle(n % keys);
  for (let from = 0; from < keys; from += 50) {
    versions.toggle(keys + from);
    versions.checkCount([from, keys], keys);
  }
  assert.ok(versions.examined <= (versions.tree.height + 1) * keys, `${versions.examined}`);
});
