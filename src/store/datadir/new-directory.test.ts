import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { PowerCut } from "../../platform/host/testing/power-cut.ts";
import { isVacant, makeDirectory } from "./new-directory.ts";

async function place(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), "new-directory-"));
  t.after(() => rm(directory, { recursive: true }));
  return { directory, power: await PowerCut.watch(t, directory) };
}

async function fill(building: string): Promise<void> {
  await mkdir(join(building, "member"));
  await writeFile(join(building, "member", "file"), "whole");
}

test("a power failure at any moment leaves a complete directory or none, and in the end it exists", async (t) => {
  const { directory, power } = await place(t);
  const seen = new Set<string>();
  power.atEveryStep((left) => {
    for (const [path, text] of Object.entries(left)) {
      if (!path.includes(".partial")) seen.add(`${path}: ${text}`);
    }
  });
  await makeDirectory(join(directory, "new", "parents", "data/"), fill);
  assert.deepEqual(power.left(), { "new/parents/data/member/file": "whole" });
  assert.deepEqual([...seen], ["new/parents/data/member/file: whole"]);
});

test("an existing empty directory is kept, and filled atomically", async (t) => {
  const { directory, power } = await place(t);
  const path = join(directory, "mount");
  await mkdir(join(path, ".partial", "member"), { recursive: true });
  await symlink("mount", join(directory, "link"));
  assert.equal(await isVacant(join(directory, "link")), true, "left by a killed process");
  const { ino } = await stat(path);
  power.atEveryStep((left) => {
    const names = Object.keys(left).filter((name) => name.startsWith("mount/"));
    const isThere = names.some((name) => name.startsWith("mount/member"));
    assert.ok(!isThere || names.includes("mount/log/file"), names.join(" "));
  });
  await makeDirectory(join(directory, "link"), async (building) => {
    await fill(building);
    await mkdir(join(building, "log"));
    await writeFile(join(building, "log", "file"), "log");
  });
  const { link, ...left } = power.left();
  assert.deepEqual(left, { "mount/log/file": "log", "mount/member/file": "whole" });
  assert.deepEqual([(await stat(path)).ino, await isVacant(path)], [ino, false]);
});

test("an empty directory is emptied again if it cannot be filled", async (t) => {
  const { directory, power } = await place(t);
  power.onBeforeSync(() => {
    if (existsSync(join(directory, "member"))) throw new Error("i/o error");
  });
  await assert.rejects(makeDirectory(directory, fill), /i\/o error/);
  assert.deepEqual(await readdir(directory), []);
});

test("a directory whose name cannot be made durable is removed again", async (t) => {
  const { directory, power } = await place(t);
  const path = join(directory, "data");
  power.onBeforeSync(() => {
    if (existsSync(path)) throw Object.assign(new Error("i/o error"), { code: "EIO" });
  });
  await assert.rejects(makeDirectory(path, fill), { code: "EIO" });
  assert.deepEqual(await readdir(directory), []);
});
