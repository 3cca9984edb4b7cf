import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { type ByteText, noBytes, prefixEnd } from "./bytes.ts";
import { createPrefixNode } from "./children.ts";
import { listRanges, narrowRoots } from "./roots.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { KeyTree } from "./tree.ts";

const bytes = (text: string) => text as ByteText;
const top = createPrefixNode(noBytes);
const numbered = (count: number) => Array.from({ length: count }, (_, n) => `/a/${1_000 + n}`);

function treeOf({ gateway }: MemoryStore) {
  const tree = new KeyTree(gateway, { roots: { top, places: [] }, separator: bytes("/"), onChange() {} });
  const listKeys = () =>
    tree.rows.flatMap((row) => (row.kind === "child" && row.child.kind === "key" ? row.child.key : []));
  return { tree, listKeys };
}

test("a revealed key gets a row, also beyond the first children", async () => {
  const { tree, listKeys } = treeOf(new MemoryStore(numbered(2_000)));
  await tree.reveal(bytes("/a/1450"));
  assert.deepEqual(listKeys(), numbered(500));
});

test("a refresh shows the changes, and neither shortens nor extends a list that is partly loaded", async () => {
  const { tree, listKeys } = treeOf(new MemoryStore(numbered(5_000)));
  await tree.reveal(bytes("/a/2450"));
  const changed = new MemoryStore([...numbered(5_000).slice(1), "/a/1001x"]);
  for (let n = 0; n < 3; n++) await tree.refresh(changed.gateway);
  assert.deepEqual(listKeys(), ["/a/1001", "/a/1001x", ...numbered(1_500).slice(2)]);
});

test("the roots for a prefix have exactly the readable keys that begin with it", async () => {
  const key = fc.string({ unit: fc.constantFrom("a", "b", "\xff"), minLength: 1, maxLength: 3 }).map(bytes);
  const range = fc.oneof(
    key.map((key) => ({ key, end: prefixEnd(key) })),
    fc.record({ key, end: fc.oneof(key, fc.constant(bytes("\0"))) }),
  );
  const has = (ranges: ReturnType<typeof listRanges>, sought: string) =>
    ranges.some(({ key, end }) => key <= sought && (end === "\0" || sought < end!));
  const property = fc.property(fc.array(range), key, fc.array(key), (ranges, prefix, keys) => {
    const places = ranges.map((range) => ({ kind: "prefix", prefix: noBytes, range }) as const);
    const narrowed = listRanges(narrowRoots({ top: undefined, places }, prefix));
    for (const key of keys) assert.equal(has(narrowed, key), has(ranges, key) && key.startsWith(prefix));
  });
  await fc.assert(property);
});
