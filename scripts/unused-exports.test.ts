import assert from "node:assert/strict";
import { test } from "node:test";
import { findUnusedExports } from "./unused-exports.ts";

const unused = (...texts: readonly string[]): string[] =>
  findUnusedExports(
    texts.map((text, n) => ({ path: `src/${"abc"[n]}.ts`, text })),
    () => true,
  );

test("an export that no other file imports is unused", () => {
  const text = "export const one = 1;\nexport type Two = 2;\nexport function three() {}\n";
  assert.deepEqual(unused(text, 'import { one, type Two } from "./a.ts";\n'), ["src/a.ts: three"]);
});

test("a re-exported name is used if the re-export is", () => {
  const door = 'export { one as uno } from "./a.ts";\n';
  assert.deepEqual(unused("export const one = 1;\n", door), ["src/b.ts: uno"]);
  const use = 'import { uno } from "./b.ts";\n';
  assert.deepEqual(unused("export const one = 1;\n", door, use), []);
});

test("all exports of a module are used by `import *`", () => {
  assert.deepEqual(unused("export const one = 1;\n", 'export * from "./a.ts";\n'), []);
});

test("`import()` uses the exports that another file names", () => {
  const text = "export const one = 1;\nexport const two = 2;\n";
  assert.deepEqual(unused(text, '(await import("./a.ts")).one;\n'), ["src/a.ts: two"]);
});
