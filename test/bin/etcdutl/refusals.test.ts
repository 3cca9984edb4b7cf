import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesOf } from "../../support/files-of.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { emptySnapshot } from "./empty-snapshot.ts";
import { etcdutl, etcdutlOutput } from "./etcdutl.ts";

test("an etcdutl command that refuses has changed no file", async (t) => {
  const directory = await temporaryDirectory(t);
  const toArgs = (command: string) => command.split(" ").map((word) => word.replace("~", directory));
  const snapshot = readFileSync(await emptySnapshot(t));
  writeFileSync(join(directory, "intact.db"), snapshot);
  writeFileSync(join(directory, "damaged.db"), snapshot.fill(0, snapshot.length - 8));
  mkdirSync(join(directory, "used"));
  writeFileSync(join(directory, "used/file"), "the only copy");
  await etcdutlOutput(...toArgs("snapshot restore ~/intact.db --data-dir ~/own"));
  await etcdutlOutput(...toArgs("export ~/own --data-dir ~/upstream"));

  for (const [command, message] of Object.entries({
    "snapshot restore ~/damaged.db --data-dir ~/new": /sha256/,
    "snapshot restore ~/intact.db --data-dir ~/used": /not empty/,
    "snapshot restore ~/intact.db --data-dir ~/new --wal-dir ~/used": /exists|not empty/,
    "snapshot salvage ~/own ~/used/file": /exists/,
    "snapshot export ~/own ~/used/file --before-index 2": /exists/,
    "import ~/upstream --data-dir ~/used": /not empty/,
    "import ~/upstream --in-place --wal-dir ~/used": /WAL/,
    "export ~/own --data-dir ~/used": /not empty/,
    "export ~/own --data-dir ~/new --target-version 3.0": /3\.0/,
    "defrag --data-dir ~/used": /used/,
  })) {
    await t.test(command, async () => {
      const before = await filesOf(directory);
      const { exit, stderr } = await etcdutl(...toArgs(command));
      assert.match(stderr, message);
      assert.notEqual(exit, 0);
      assert.equal(await filesOf(directory), before);
    });
  }
});
