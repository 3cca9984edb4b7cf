import assert from "node:assert/strict";
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { finishImport, isImportUnfinished } from "./imported-member.ts";

async function dirWith(t: TestContext, ...members: readonly string[]): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), "imported-"));
  t.after(() => rm(dir, { recursive: true, force: true }));
  for (const member of members) {
    await mkdir(join(dir, member), { recursive: true });
    await writeFile(join(dir, member, "which"), member);
  }
  return dir;
}

test("only a replacement interrupted by a crash is continued", async (t) => {
  const stopped = await dirWith(t, "member.official-1", "imported/member");
  assert.equal(await finishImport(stopped, ""), true);
  assert.deepEqual((await readdir(stopped)).sort(), ["member", "member.official-1"]);
  assert.equal(await finishImport(stopped, ""), false);
  const notBegun = await dirWith(t, "member", "imported/member");
  assert.equal(await finishImport(notBegun, ""), false);
  assert.deepEqual((await readdir(notBegun)).sort(), ["imported", "member"]);
  const unfinished = await dirWith(t, "imported.partial/member");
  assert.equal(await finishImport(unfinished, ""), false);
  assert.equal(await finishImport(join(unfinished, "none"), ""), false);
});

const segment = "0000000000000000-0000000000000000.wal";

/** A data directory with a finished import, and a WAL in another directory. */
async function withLogElsewhere(t: TestContext) {
  const dir = await dirWith(t, "member", "imported/member");
  const wal = await dirWith(t, "imported");
  await writeFile(join(wal, segment), "upstream");
  await writeFile(join(wal, "0.tmp"), "spare");
  await writeFile(join(wal, "imported", segment), "new");
  await rm(join(wal, "imported", "which"));
  return { dir, wal };
}

async function assertInPlace({ dir, wal }: { readonly dir: string; readonly wal: string }) {
  assert.equal(await readFile(join(dir, "member", "which"), "utf8"), "imported/member");
  const aside = "official-2026-11-21T164005Z";
  assert.deepEqual((await readdir(dir)).sort(), ["member", `member.${aside}`]);
  assert.deepEqual((await readdir(wal)).sort(), [segment, aside]);
  assert.equal(await readFile(join(wal, segment), "utf8"), "new");
  assert.equal(await readFile(join(wal, aside, segment), "utf8"), "upstream");
  assert.equal(await readFile(join(wal, aside, "0.tmp"), "utf8"), "spare");
}

/** The possible states after a crash, in order of the steps. */
const stops: Readonly<Record<string, (wal: string, aside: string) => Promise<void>>> = {
  "before the log": async () => undefined,
  "with the upstream log half aside": async (wal, aside) => {
    await mkdir(aside);
    await rename(join(wal, segment), join(aside, segment));
  },
  "with the new log not begun": async (wal, aside) => {
    await mkdir(aside);
    for (const name of [segment, "0.tmp"]) await rename(join(wal, name), join(aside, name));
    await rename(join(wal, "imported"), join(wal, "placing"));
  },
  "with the new log in place": async (wal, aside) => {
    await mkdir(aside);
    for (const name of [segment, "0.tmp"]) await rename(join(wal, name), join(aside, name));
    await rename(join(wal, "imported"), join(wal, "placing"));
    await rename(join(wal, "placing", segment), join(wal, segment));
  },
};

for (const [when, stop] of Object.entries(stops)) {
  test(`a replacement interrupted by a crash ${when} is finished in the WAL directory`, async (t) => {
    const dirs = await withLogElsewhere(t);
    const { dir, wal } = dirs;
    await writeFile(join(dir, "imported", "wal-dir"), wal);
    await rename(join(dir, "member"), join(dir, "member.official-2026-11-21T164005Z"));
    await stop(wal, join(wal, "official-2026-11-21T164005Z"));
    const elsewhere = new RegExp(`its WAL is in ${wal}; start with --wal-dir ${wal}`);
    await assert.rejects(finishImport(dir, ""), elsewhere);
    await assert.rejects(finishImport(dir, join(wal, "other")), elsewhere);
    assert.equal(await isImportUnfinished(dir), true);
    assert.equal(await finishImport(dir, wal), true);
    await assertInPlace(dirs);
    assert.equal(await isImportUnfinished(dir), false);
  });
}
