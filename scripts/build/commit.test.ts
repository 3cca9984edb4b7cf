import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { createRepository } from "../release/testing-repository.ts";
import { findCommit, formatCommit } from "./commit.ts";

test("a checkout reports its commit, marked if a file is changed or untracked", async (t) => {
  const { path, git } = await createRepository(t);
  const short = git("rev-parse", "HEAD").slice(0, 12);
  assert.equal(formatCommit(findCommit(path)), short);
  await writeFile(join(path, "new"), "");
  assert.equal(formatCommit(findCommit(path)), `${short}-modified`);
  await writeFile(join(path, "CHANGELOG.md"), "");
  assert.deepEqual(findCommit(path)?.changes, ["CHANGELOG.md", "new"]);
});

test("a source archive reports the commit that it was made of, not that of a repository around it", async (t) => {
  const { path, git } = await createRepository(t);
  const hash = git("rev-parse", "HEAD");
  git("archive", "--prefix=unpacked/", "--output=source.tar", "HEAD");
  execFileSync("tar", ["-xf", "source.tar"], { cwd: path });
  git("commit", "--quiet", "--allow-empty", "--message=later");
  assert.deepEqual(findCommit(join(path, "unpacked")), { hash, epoch: 1_700_000_000, changes: undefined });
  assert.equal(formatCommit(findCommit(join(path, "unpacked"))), hash.slice(0, 12));
});

test("the commit of a plain copy is unknown", async (t) => {
  const { path } = await createRepository(t);
  await cp(join(path, "packaging"), join(path, "copy/packaging"), { recursive: true });
  assert.equal(formatCommit(findCommit(join(path, "copy"))), "unknown");
});
