import assert from "node:assert/strict";
import { chmod, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { warnAboutSharedKeys } from "./shared-keys.ts";
import { LogLines } from "./testing/tls-port.ts";

test("a private key that other users can read causes a warning, and keeps its mode", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "shared-keys-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const path = join(directory, "member.key");
  await writeFile(path, "");
  const logger = new LogLines();
  const files = { key: { setting: "--key-file", path } };
  const readers = [
    [0o644, "all users"],
    [0o604, "all users"],
    [0o640, "the members of its group"],
  ] as const;
  for (const [mode, who] of readers) {
    await chmod(path, mode);
    await warnAboutSharedKeys(files, logger);
    assert.equal((await stat(path)).mode & 0o777, mode);
    assert.match(logger.lines.pop()!, new RegExp(`^${who} .*can read this private key .*"${mode.toString(8)}"`));
  }
  await chmod(path, 0o600);
  await warnAboutSharedKeys({ key: { setting: "--key-file", path: join(directory, "none") } }, logger);
  await warnAboutSharedKeys(files, logger);
  assert.deepEqual(logger.lines, []);
});
