import assert from "node:assert/strict";
import { chmod, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { guardKeys } from "./guard-keys.ts";
import { LogLines } from "./testing/tls-port.ts";

test("other users' permissions on a private key are removed with a warning", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "guard-keys-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const path = join(directory, "member.key");
  await writeFile(path, "");
  const logger = new LogLines();
  const files = { key: { setting: "--key-file", path } };
  for (const mode of [0o644, 0o640, 0o604]) {
    await chmod(path, mode);
    await guardKeys(files, logger);
    assert.equal((await stat(path)).mode & 0o777, 0o600);
    assert.match(logger.lines.pop()!, new RegExp(`removed the access .*"${mode.toString(8)}"`));
  }
  await guardKeys({ key: { setting: "--key-file", path: join(directory, "none") } }, logger);
  await guardKeys(files, logger);
  assert.deepEqual(logger.lines, []);
});
