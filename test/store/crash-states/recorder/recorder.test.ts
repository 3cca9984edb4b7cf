import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../../src/platform/base/testing/seeded-random.ts";
import { nextOutput } from "../../../support/child-process.ts";
import { hasCompiler, noCompiler } from "../../../support/preload-library.ts";
import { skipOutsideCi } from "../../../support/skip.ts";
import { temporaryDirectory } from "../../../support/temporary-directory.ts";
import { differences } from "../file-system/differences.ts";
import { outcomeOf } from "../file-system/outcomes.ts";
import { RecordedFiles, type Tree } from "../file-system/recorded-files.ts";
import { writeTree } from "../file-system/write-tree.ts";
import { compileRecorder, killRecorded, RecordedDirectory } from "./recorder.ts";

/** Every file operation that the project's programs use, including LevelDB's. */
const program = `
import { constants, promises as fs } from "node:fs";
import { ClassicLevel } from "classic-level";
const directory = process.argv[1];
await fs.mkdir(directory + "/one/two", { recursive: true });
await fs.writeFile(directory + "/one/plain", "0123456789");
const file = await fs.open(directory + "/one/plain", constants.O_RDWR | constants.O_DSYNC);
await file.write("abc", 4);
await file.truncate(9000);
await file.writev([Buffer.from("x"), Buffer.from("y")], 8000);
await file.datasync();
await file.close();
await fs.appendFile(directory + "/one/plain", "end");
await fs.copyFile(directory + "/one/plain", directory + "/one/two/copy");
await fs.link(directory + "/one/plain", directory + "/link");
await fs.rename(directory + "/one/two", directory + "/moved");
await fs.writeFile(directory + "/gone", "gone");
await fs.rm(directory + "/gone");
await fs.mkdir(directory + "/tree/with/branches", { recursive: true });
await fs.rm(directory + "/tree", { recursive: true });
const store = new ClassicLevel(directory + "/store", { writeBufferSize: 100_000 });
for (let n = 0; n < 500; n++) await store.put("key" + n, "v".repeat(1000), { sync: n % 50 === 0 });
await store.close();
`;

/** Only writes, and says when it has begun. */
const busyProgram = `
import { openSync, writeSync } from "node:fs";
const file = openSync(process.argv[1] + "/file", "w");
const bytes = Buffer.alloc(5000, "x");
for (let writes = 1; ; writes++) {
  writeSync(file, bytes);
  if (writes === 100) process.stdout.write("busy");
}
`;
/** With SIGKILL every third recording lacked its last write. */
const kills = 20;

/** The recorded tree. */
function recordedTree(directory: RecordedDirectory): Tree {
  const files = new RecordedFiles(directory);
  for (const operation of directory.operations()) files.apply(operation);
  return files.afterCut(outcomeOf("everything", files.journal, new SeededRandom(1)));
}

test("a directory can be rebuilt from its recording", async (t) => {
  if (!hasCompiler()) return skipOutsideCi(t, noCompiler);
  const directory = await temporaryDirectory(t);
  const recorded = new RecordedDirectory(compileRecorder(directory), join(directory, "recorded"));
  const args = ["--input-type=module", "--eval", program, recorded.path];
  const env = { ...process.env, ...recorded.env };
  const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  assert.equal(status, 0, stderr);

  const tree = recordedTree(recorded);
  assert.deepEqual(differences(tree, recorded.path), []);
  const again = join(directory, "again");
  writeTree(tree, again);
  assert.deepEqual(differences(tree, again), []);
});

test("the recording of a killed program includes its last write", async (t) => {
  if (!hasCompiler()) return skipOutsideCi(t, noCompiler);
  const directory = await temporaryDirectory(t);
  const library = compileRecorder(directory);
  for (let kill = 0; kill < kills; kill++) {
    const recorded = new RecordedDirectory(library, join(directory, `${kill}`));
    const args = ["--input-type=module", "--eval", busyProgram, recorded.path];
    const child = spawn(process.execPath, args, { env: { ...process.env, ...recorded.env } });
    await nextOutput(child.stdout);
    killRecorded(child);
    const [, signal] = await once(child, "close");
    assert.equal(signal, "SIGKILL");
    assert.deepEqual(differences(recordedTree(recorded), recorded.path), []);
  }
});
