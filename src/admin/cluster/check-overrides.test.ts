import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { checkOverrides } from "./check-overrides.ts";

test("errors and lines without effect are reported at their place in the checked file", async (t) => {
  const directory = await temporaryDirectory(t);
  const check = async (text: string) => {
    await writeFile(join(directory, "new"), text, "latin1");
    return checkOverrides(join(directory, "new"), { env: {}, settingsFile: join(directory, "etcd.conf") });
  };
  assert.deepEqual(await check('# für\n\nETCD_LOG_LEVEL=warn\nNOTE="a\nb"\n'), []);
  await assert.rejects(check("\nETCD_QUOTA_BACKEND_BYTES=4GB"), /new:2/);
  await assert.rejects(check("ETCD_NAME=für"), /new:1: the value is not UTF-8/);
  for (const line of ["log-level: warn", "export ETCD_NAME=a", "initial-cluster: a=b", "ETCD_NMAE=a"]) {
    assert.match((await check(`\n${line}\n`)).join(), /^warning: .*new:2/, line);
  }
});
