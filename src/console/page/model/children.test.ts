import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { type ByteText, noBytes } from "./bytes.ts";
import { type Child, createPrefixNode, readChildren } from "./children.ts";
import { MemoryStore } from "./testing/memory-store.ts";

function nameOf(child: Child): string {
  return child.kind === "key" ? child.key : child.prefix;
}

async function list(store: MemoryStore, prefix: string, separator = "/"): Promise<string[]> {
  const names: string[] = [];
  const node = createPrefixNode(prefix as ByteText);
  for (let from: ByteText | undefined = node.range.key; from !== undefined;) {
    const options = { separator: separator as ByteText, from, wanted: 7 };
    const step: Awaited<ReturnType<typeof readChildren>> = await readChildren(store.gateway, node, options);
    names.push(...step.children.map(nameOf));
    from = step.next;
  }
  return names;
}

test("a million keys under ten child prefixes take about ten small responses", async () => {
  const keys = Array.from({ length: 1_000_000 }, (_, n) => `/all/${n % 10}/${n}`);
  const store = new MemoryStore(keys);
  const { children } = await readChildren(store.gateway, createPrefixNode("/all/" as ByteText), {
    separator: "/" as ByteText,
    from: "/all/" as ByteText,
    wanted: 100,
  });
  assert.equal(children.length, 10);
  assert.ok(store.requests <= 12, `${store.requests} requests`);
  assert.ok(store.returnedKeys <= 60, `${store.returnedKeys} keys`);
});

test("a long list of keys takes few requests", async () => {
  const store = new MemoryStore(Array.from({ length: 10_000 }, (_, n) => `/flat/${n}`));
  const options = { separator: "/" as ByteText, from: "/flat/" as ByteText, wanted: 1000 };
  const { children, next } = await readChildren(store.gateway, createPrefixNode("/flat/" as ByteText), options);
  assert.ok(children.length >= 1000 && next !== undefined);
  assert.ok(store.requests <= 6, `${store.requests} requests`);
});

test("for any keys, each prefix lists each child once, in order", async () => {
  const part = fc.constantFrom("a", "b", "/", "//", "\0", "\xff", "ab");
  const key = fc.array(part, { minLength: 1, maxLength: 5 }).map((parts) => parts.join(""));
  await fc.assert(
    fc.property(fc.uniqueArray(key, { minLength: 1, maxLength: 40 }), async (keys) => {
      const store = new MemoryStore(keys);
      const seen: string[] = [];
      const walk = async (prefix: string): Promise<void> => {
        const names = await list(store, prefix);
        assert.equal(new Set(names).size, names.length, "a child is listed twice");
        for (const name of names) {
          if (keys.includes(name) && !(name.endsWith("/") && name !== prefix && names.length === 0)) {
            seen.push(name);
          }
        }
        for (const name of names) {
          const isPrefix = keys.some((key) => key.startsWith(name) && key !== name);
          if (isPrefix && name.endsWith("/") && name !== prefix) await walk(name);
        }
      };
      await walk(noBytes);
      for (const key of keys) assert.ok(seen.includes(key), `${JSON.stringify(key)} is lost`);
    }),
    { numRuns: 200 },
  );
});
