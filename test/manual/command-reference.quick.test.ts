// @reads tree
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { formatReference } from "./command-reference.ts";

const pages = formatReference();

for (const [name, text] of Object.entries(pages)) {
  test(`docs/reference/${name} matches the command tables`, () => {
    const file = new URL(`../../docs/reference/${name}`, import.meta.url);
    if (process.env.REWRITE_DOCS === "1") writeFileSync(file, text);
    assert.equal(readFileSync(file, "utf8"), text);
  });
}

test("the reference has added commands and flags, and leaves out upstream's", () => {
  const text = Object.values(pages).join("");
  for (const added of ["## etcdctl doctor", "## etcdctl certs issue client", "## etcdutl import", "get --text-json"]) {
    assert.ok(text.includes(added), added);
  }
  for (const known of ["## etcdctl put", "## etcdutl snapshot restore", "get --stream", "endpoint health --cluster"]) {
    assert.ok(!text.includes(known), known);
  }
});
