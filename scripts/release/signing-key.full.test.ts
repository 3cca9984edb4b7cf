import assert from "node:assert/strict";
import { appendFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { run } from "../package/tools.ts";
import { writeRelease } from "./release-directory.ts";
import { SigningKey } from "./signing-key.ts";
import { TestKeyring } from "./testing-keyring.ts";

process.env.LC_ALL = "C";

test("an empty, unknown or ambiguous name is rejected, and so is an expired key", async () => {
  await using keyring = new TestKeyring();
  await keyring.addKey("release new");
  await assert.rejects(SigningKey.find(""), /^Error: Cannot /);
  await keyring.addKey("release old", "20200101");
  await assert.rejects(SigningKey.find("other"), /No secret key/);
  await assert.rejects(SigningKey.find("release"), /expected one fingerprint of \w{40}, \w{40}$/);
  await assert.rejects(SigningKey.find("release old"), /Unusable secret key/);
});

test("the signed checksums cover subdirectories, and a change breaks their signature", async (t) => {
  await using keyring = new TestKeyring();
  await keyring.addKey("release");
  const root = await temporaryDirectory(t);
  const target = join(root, "a release");
  await writeRelease({ root, target, key: await SigningKey.find("release") }, async ({ outDir }) => {
    await mkdir(join(outDir, "repodata"));
    await writeFile(join(outDir, "repodata/repomd.xml"), "index");
  });
  assert.equal(await run("sha256sum", ["-c", "SHA256SUMS"], { cwd: target }), "repodata/repomd.xml: OK\n");
  const verify = () => run("gpg", ["--verify", "SHA256SUMS.asc", "SHA256SUMS"], { cwd: target });
  await verify();
  await appendFile(join(target, "SHA256SUMS"), "\n");
  await assert.rejects(verify(), /BAD signature/);
});
