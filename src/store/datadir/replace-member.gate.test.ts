import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type Left, PowerCut, writeLeft } from "../../platform/host/testing/power-cut.ts";
import { isOccupied, isPinned } from "./layout/index.ts";
import { replaceMember, resumeReplacement } from "./replace-member.ts";

const parts = ["", "wal", "snap", "store"] as const;

/** @param linked - The directory of `member` that is a link to `disk`, or "wal-dir" if `disk` is that. */
async function setUp(t: TestContext, linked: string | undefined) {
  const root = await mkdtemp(join(tmpdir(), "replace-"));
  t.after(() => rm(root, { recursive: true, force: true }));
  const [dataDir, disk, built] = [join(root, "data"), join(root, "disk"), join(root, "data/restored")];
  const walDir = linked === "wal-dir" ? `${disk}/` : "";
  const pathOf = (part: string): string => (part === "wal" && walDir) || join(dataDir, "member", part);
  const link = (): void => {
    if (linked === undefined || walDir !== "") return;
    mkdirSync(join(pathOf(linked), ".."), { recursive: true });
    rmSync(pathOf(linked), { force: true });
    symlinkSync(disk, pathOf(linked));
  };
  mkdirSync(join(disk, "lost+found"), { recursive: true });
  link();
  for (const part of parts) {
    writeLeft({ "both.wal": "old", "old.wal": "old" }, pathOf(part));
    writeLeft({ "both.wal": "new", "new.wal": "new" }, join(built, "member", part));
  }
  const readFiles = (path: string): string[] =>
    readdirSync(path)
      .filter((name) => name.endsWith(".wal"))
      .map((name) => readFileSync(join(path, name), "utf8"));
  const inUse = (): string => parts.flatMap((part) => readFiles(pathOf(part))).join("");
  return { root, disk, built, location: { dataDir, walDir }, link, inUse };
}

const [allOld, allNew] = ["old".repeat(8), "new".repeat(8)];

for (const linked of [undefined, ...parts, "wal-dir"]) {
  const layout = linked === undefined ? "one disk" : `${linked || "member"} on another disk`;

  test(`with ${layout}, the data is replaced there, put back and cleared`, async (t) => {
    const { disk, built, location, inUse } = await setUp(t, linked);
    const { putBack } = await replaceMember(location, { built, label: "before-1" });
    assert.equal(inUse(), allNew);
    if (linked !== undefined) {
      for (const name of ["new.wal", "before-1/old.wal", "lost+found"]) assert.ok(existsSync(join(disk, name)), name);
    }
    await putBack();
    assert.equal(inUse(), allOld);
    assert.deepEqual(readdirSync(location.dataDir), ["member"]);
    await replaceMember(location, { built: undefined, label: "removed-1" });
    assert.deepEqual([await isOccupied(join(location.dataDir, "member")), await isOccupied(disk)], [false, false]);
  });

  test(`with ${layout}, a power failure at any step leaves all old or all new data in use`, async (t) => {
    const { root, built, location, link, inUse } = await setUp(t, linked);
    const power = await PowerCut.watch(t, root);
    const moments = new Set<string>();
    power.atEveryStep((left) => moments.add(JSON.stringify(left)));
    await (await replaceMember(location, { built, label: "before-1" })).putBack();
    power.atEveryStep(() => undefined);
    const outcomes: string[] = [];
    for (const moment of moments) {
      rmSync(root, { recursive: true });
      writeLeft(JSON.parse(moment) as Left, root);
      link();
      await resumeReplacement(location);
      if (outcomes.at(-1) !== inUse()) outcomes.push(inUse());
    }
    assert.deepEqual(outcomes, [allOld, allNew, allOld]);
  });
}

test("a replacement is not resumed without its disks, or from a journal that names other directories", async (t) => {
  const { disk, built, location } = await setUp(t, "wal-dir");
  await assert.rejects(replaceMember(location, { built, label: "before-1", onMovedOut: () => assert.fail("killed") }));
  await assert.rejects(resumeReplacement({ ...location, walDir: "" }), /start with --wal-dir/);
  rmSync(disk, { recursive: true });
  await assert.rejects(resumeReplacement(location), /mount its disk/);
  writeFileSync(join(location.dataDir, "REPLACING"), JSON.stringify({ parts: ["wal-dir"], walDir: disk, use: ".." }));
  await assert.rejects(resumeReplacement(location), /mount its disk/);
  rmSync(join(location.dataDir, "REPLACING.copy"));
  await assert.rejects(resumeReplacement(location), /is damaged/);
});

test("a link to a missing disk is an error", async (t) => {
  const { disk, location } = await setUp(t, "");
  rmSync(disk, { recursive: true });
  await assert.rejects(isPinned(join(location.dataDir, "member")), /mount its disk/);
});
