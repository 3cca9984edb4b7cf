import assert from "node:assert/strict";
import { mkdtemp, open, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { replaceFile, writeNewFile } from "./staged-file.ts";
import { PowerCut } from "./testing/power-cut.ts";

const options = { mode: 0o644 };

async function place(t: TestContext): Promise<{ directory: string; path: string }> {
  const directory = await mkdtemp(join(tmpdir(), "staged-"));
  t.after(() => rm(directory, { recursive: true }));
  return { directory, path: join(directory, "file") };
}

test("after a power cut at any moment, a replaced file is the old one or the new one", async (t) => {
  const { directory, path } = await place(t);
  await writeFile(path, "old");
  const power = await PowerCut.watch(t, directory);
  const seen = new Set<string | undefined>();
  power.atEveryStep(({ file }) => seen.add(file));
  await replaceFile(path, "new", options);
  assert.deepEqual([...seen], ["old", "new"]);
  assert.deepEqual(power.left(), { file: "new" });
  assert.equal((await stat(path)).mode & 0o777, 0o644);
});

test("a new file is durable, and an existing one is not touched", async (t) => {
  const { directory, path } = await place(t);
  const power = await PowerCut.watch(t, directory);
  const umask = process.umask(0o077);
  t.after(() => process.umask(umask));
  await writeNewFile(path, "mine", options);
  assert.deepEqual(power.left(), { file: "mine" });
  assert.equal((await stat(path)).mode & 0o777, 0o600);
  await assert.rejects(writeNewFile(path, "other", options), { code: "EEXIST" });
  assert.equal(await readFile(path, "utf8"), "mine");
});

test("a full disk leaves nothing new", async (t) => {
  const { directory, path } = await place(t);
  const handle = await open(directory, "r");
  t.mock.method(Object.getPrototypeOf(handle), "writeFile", () =>
    Promise.reject(Object.assign(new Error("no space left on device"), { code: "ENOSPC" })),
  );
  await handle.close();
  await assert.rejects(writeNewFile(path, "new", options), { code: "ENOSPC" });
  assert.deepEqual(await readdir(directory), []);
});
