import assert from "node:assert/strict";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { checkTree } from "./check-tree.ts";
import { createRepository } from "./testing-repository.ts";

test("a release needs a changelog section for exactly its version", async (t) => {
  const { path, git } = await createRepository(t);
  assert.equal(checkTree(path, "1.2.3").hash, git("rev-parse", "HEAD"));
  assert.throws(
    () => checkTree(path, "1.2"),
    /CHANGELOG\.md has no section for it; add one with the heading "## 1\.2"/,
  );
});

test("a modified tree is rejected, and so is one without Git", async (t) => {
  const { path } = await createRepository(t);
  await writeFile(join(path, "notes"), "");
  assert.throws(() => checkTree(path, "1.2.3"), /Cannot release 1\.2\.3: the tree is modified \(notes\)/);
  await rm(join(path, ".git"), { recursive: true });
  assert.throws(() => checkTree(path, "1.2.3"), /release from a clone/);
});

test("a version that is tagged cannot be released from another commit", async (t) => {
  const { path, git } = await createRepository(t);
  git("tag", "--annotate", "--message=release", "v1.2.3");
  assert.equal(checkTree(path, "1.2.3").hash, git("rev-parse", "HEAD"));
  git("commit", "--quiet", "--allow-empty", "--message=later");
  assert.throws(() => checkTree(path, "1.2.3"), /the tag v1\.2\.3 is on another commit/);
});
