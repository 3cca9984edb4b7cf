import assert from "node:assert/strict";
import { test } from "node:test";
import { locateBackups } from "./find-point.ts";

test("the backup settings have their own file, whatever the member's file is called", async () => {
  const lookup = {
    directory: undefined,
    env: {},
    identityFile: undefined,
    isLocal: true,
    onFetched() {},
    onWarning() {},
  };
  for (const [name, expected] of [
    ["m1.conf", "m1-backup.conf"],
    ["m1.yaml", "m1.yaml-backup.conf"],
  ]) {
    const { settingsFile } = await locateBackups({ ...lookup, memberFile: `/nonexistent/${name}` });
    assert.equal(settingsFile, `/nonexistent/${expected}`);
  }
});
