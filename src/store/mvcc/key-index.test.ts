import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { entryOf, KeyIndex } from "./key-index.ts";
import { KeyTree } from "./key-tree.ts";
import { pageRef } from "./page.ts";
import { listLeaves } from "./testing/list-leaves.ts";

/** Entries of a 4 KiB leaf with the shortest keys. */
const leafEntriesMax = 337;
const page = pageRef(1, 0);

/** Some are prefixes of others, some are long, and some share a long prefix. */
function keyOf(n: number): string {
  const text = n.toString(36);
  if (n % 7 === 0) return `${text}\0${"\0".repeat(n % 3)}`;
  if (n % 11 === 0) return `${text.slice(0, 1)}${"x".repeat(30 + (n % 20))}${text}`;
  return n % 13 === 0 ? `1${"long".repeat(160)}${text}` : text;
}

/** Keys that collide often, in any order. */
const step = fc.record({
  key: fc.nat(1500).map(keyOf),
  kind: fc.constantFrom("put", "put", "put", "delete", "remove"),
});

/** Small nodes make a tree with many levels. */
const nodeBytes = fc.constantFrom(256, 256, 512, 4096);

class Reference {
  readonly versions = new Map<string, number>();

  sorted(): string[] {
    return [...this.versions.keys()].sort();
  }
}

function keysIn(index: KeyIndex): string[] {
  return listLeaves(index).flatMap((leaf) => leaf.ids.map((_, slot) => leaf.keys[slot]!));
}

test("the index behaves like a sorted array through puts, deletes and removals", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 6000, size: "max" }), nodeBytes, (steps, size) => {
      const index = new KeyIndex(new KeyTree(size));
      const reference = new Reference();
      for (const [at, { key, kind }] of steps.entries()) {
        const written = { page, offset: 0, main: at + 2, sub: 0 };
        const id = index.find(key);
        const version = id === undefined ? undefined : index.table.version(id);
        assert.equal(version, reference.versions.get(key));
        if (kind === "put") {
          index.record(key, written, { created: at + 2, version: (version ?? 0) + 1 });
          reference.versions.set(key, (version ?? 0) + 1);
        } else if (kind === "delete") {
          if (version === undefined || version === 0) continue;
          index.record(key, written, { created: 0, version: 0 });
          reference.versions.set(key, 0);
        } else if (version === 0) {
          index.remove(key);
          reference.versions.delete(key);
        }
      }
      checkShape(index, reference);
    }),
    { numRuns: 30 },
  );
});

function checkShape(index: KeyIndex, reference: Reference): void {
  const sorted = reference.sorted();
  assert.deepEqual(keysIn(index), sorted);
  assert.equal(index.size, sorted.length);
  const living = sorted.filter((key) => reference.versions.get(key)! > 0);
  assert.equal(index.alive, living.length);
  const wanted = living.filter((key) => key >= "1" && key < "z");
  for (const keysMax of [Number.POSITIVE_INFINITY, wanted.length, 3]) {
    assert.deepEqual(index.liveKeys("1", "z", keysMax), { keys: wanted.slice(0, keysMax), next: wanted[keysMax] });
  }
  for (const leaf of listLeaves(index)) {
    assert.ok(leaf.keys.length <= leafEntriesMax);
    assert.ok(leaf.keys.length > 0 || listLeaves(index).length === 1);
    assert.equal(leaf.alive, leaf.ids.filter((id) => index.table.version(id) > 0).length);
    assert.ok(leaf.ids.every((id) => index.table.mod(id) <= leaf.modMax));
  }
  const walked: number[] = [];
  for (let from: string | undefined = ""; from !== undefined;) {
    const run = index.numbersFrom(from);
    walked.push(...run.numbers.map(entryOf));
    from = run.next;
  }
  assert.deepEqual(
    walked,
    sorted.map((key) => index.find(key)),
  );
}

test("keys inserted in ascending order leave full leaves", () => {
  const index = new KeyIndex();
  for (let at = 0; at < 10 * leafEntriesMax; at++) {
    const key = at.toString().padStart(8, "0");
    index.record(key, { page, offset: 0, main: at + 2, sub: 0 }, { created: at + 2, version: 1 });
  }
  assert.ok(listLeaves(index).length <= 11);
});
