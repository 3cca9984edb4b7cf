// Goal: a member that is killed during the migration of a sample has all its data at the next start. Method: the file
// operations of the first start are recorded, and the directory is recreated as it was before each of some of them.
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { byTier, testSeed } from "../../src/platform/base/testing/test-run.ts";
import { writeTree } from "../store/crash-states/file-system/write-tree.ts";
import { compileRecorder, killRecorded, RecordedDirectory } from "../store/crash-states/recorder/recorder.ts";
import type { FileOperation } from "../store/crash-states/recorder/trace.ts";
import { Replay } from "../store/crash-states/replay.ts";
import { MemberProcess } from "../store/durability/member-process.ts";
import { hasCompiler, noCompiler } from "../support/preload-library.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { type Contents, contentsOf, endings } from "./contents.ts";
import { isRelease, migratedArchives, unpack } from "./samples.ts";

const killsEach = byTier({ gate: 1, full: 3, explore: 8 });

/** The times of the changes from the creation of the first segment to the removal of the last file of old data. */
function findMigrationSteps(operations: readonly FileOperation[]): number[] {
  const changes = operations.filter(({ kind }) => !kind.startsWith("sync"));
  const first = changes.findIndex((one) => one.kind === "create" && one.path.endsWith(".seg"));
  const last = changes.findLastIndex((one) => one.kind === "remove" && one.path.endsWith(".ldb"));
  assert.ok(first >= 0 && last > first, "the recording has a migration");
  return changes.slice(first + 1, last + 1).map(({ atMs }) => atMs);
}

for (const archive of migratedArchives) {
  const flags = isRelease(archive) ? ["--enable-v2"] : [];
  for (const ending of endings) {
    test(`${archive}: a ${ending} member has all its data after a kill during the migration`, async (t) => {
      if (!hasCompiler()) return skipOutsideCi(t, noCompiler);
      const directory = await unpack(t, archive);
      const expected: Contents = JSON.parse(readFileSync(join(directory, `${ending}.json`), "utf8"));
      const recorded = new RecordedDirectory(compileRecorder(directory), join(directory, "recorded"));
      recorded.adopt(join(directory, ending), "data");
      const first = await MemberProcess.spawn(join(recorded.path, "data"), flags, recorded.env);
      await first.ready().finally(() => killRecorded(first.child));
      await first.exited;

      const replay = new Replay(recorded);
      const steps = findMigrationSteps(replay.operations);
      const random = new SeededRandom(testSeed + migratedArchives.indexOf(archive) * 2 + endings.indexOf(ending));
      // One kill in each of equal parts of the migration.
      for (let kill = 0; kill < killsEach; kill++) {
        const step = Math.floor((kill * steps.length + random.below(steps.length)) / killsEach);
        t.diagnostic(`TEST_SEED=${testSeed}: killed before step ${step} of ${steps.length}`);
        replay.goTo(steps[step]!);
        const found = join(directory, "found");
        writeTree(replay.afterCut("everything", random), found);
        const member = await MemberProcess.start(join(found, "data"), flags);
        try {
          assert.deepEqual(await contentsOf(member, Object.keys(expected)), expected);
          assert.doesNotMatch(member.log.text, /damaged/);
        } finally {
          await member.kill();
        }
        rmSync(found, { recursive: true });
      }
      replay.finish();
    });
  }
}
